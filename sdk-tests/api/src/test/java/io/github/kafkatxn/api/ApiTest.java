package io.github.kafkatxn.api;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** The promise of a release has the names of its manual, and those of the previous promise. */
class ApiTest {
    private final Api jar = outbox("send()", "pollInterval()", "isRunning()");

    @Test
    void aReleasedNameStaysAlthoughTheManualNoLongerShowsIt() {
        Api promise = jar.nextPromise(outbox("send()", "pollInterval()"), outbox("send()"));

        assertThat(outbox("send()", "isRunning()").breaksOf(promise))
                .containsExactly("Outbox has lost: pollInterval()");
    }

    @Test
    void aReleasedTypeStaysAlthoughTheManualNoLongerShowsIt() {
        Api promise = jar.nextPromise(outbox(), new Api());

        assertThat(new Api().breaksOf(promise)).containsExactly("Outbox is missing");
    }

    @Test
    void aNameThatTheManualShowsForTheFirstTimeIsAdded() {
        Api promise = jar.nextPromise(outbox("send()"), outbox("isRunning()"));

        assertThat(outbox("send()").breaksOf(promise)).containsExactly("Outbox has lost: isRunning()");
    }

    @Test
    void aNameThatNoManualHasShownMayGo() {
        Api promise = jar.nextPromise(outbox("send()"), outbox("send()"));

        assertThat(outbox("send()").breaksOf(promise)).isEmpty();
    }

    @Test
    void aDutyThatHasEndedCannotReturn() {
        Api withDuty = outbox("send()");
        withDuty.addDuty("Outbox", "implement close()");

        Api promise = jar.nextPromise(withDuty, outbox("send()"));

        assertThat(withDuty.breaksOf(promise)).containsExactly("Outbox has a new duty: users must implement close()");
    }

    private static Api outbox(String... facts) {
        Api api = new Api();
        api.add("Outbox", facts);
        return api;
    }
}
