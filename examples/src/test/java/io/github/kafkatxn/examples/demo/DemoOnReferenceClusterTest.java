package io.github.kafkatxn.examples.demo;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The demo on the reference cluster. */
class DemoOnReferenceClusterTest extends DemoFixture {

    @Test
    @Tag("exhaustive")
    void everyRowComesOutExactlyOnce() {
        assertExactlyOnceOn("reference");
    }

    @Test
    @Tag("nightly")
    void aLoopIsExactlyOnce() {
        assertExactlyOnceOn("reference", "loop");
    }

    @Test
    @Tag("nightly")
    void aShareGroupIsExactlyOnce() {
        String printed = run("share", "--brokers", "1", "--seconds", "1");

        assertThat(lastLine(printed))
                .matches("exactly-once: input \\d+, committed \\d+, dead-lettered 103, lost 0, duplicated 0");
    }
}
