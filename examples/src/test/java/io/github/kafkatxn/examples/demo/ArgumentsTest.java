package io.github.kafkatxn.examples.demo;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class ArgumentsTest {

    @Test
    void withoutArgumentsTheDemoStartsThreeBrokers() {
        Arguments arguments = Arguments.parse();
        assertThat(arguments.bootstrapServers()).isEmpty();
        assertThat(arguments.input()).isEmpty();
        assertThat(arguments.kafka()).isEqualTo(Arguments.Kafka.REFERENCE);
        assertThat(arguments.brokers()).isEqualTo(3);
        assertThat(arguments.seconds()).isEqualTo(5);
        assertThat(arguments.keep()).isFalse();
        assertThat(arguments.help()).isFalse();
        assertThat(arguments.share()).isFalse();
    }

    @Test
    void theTourRunsWithoutArgumentsOrAlone() {
        assertThat(Arguments.parse().tour()).isTrue();
        assertThat(Arguments.parse().onlyTour()).isFalse();
        assertThat(Arguments.parse("kips").tour()).isTrue();
        assertThat(Arguments.parse("kips").onlyTour()).isTrue();
        assertThat(Arguments.parse("kips", "--help").help()).isTrue();
        rejected("kips takes no options", "kips", "--kafka=apache");
    }

    @Test
    void anyOtherArgumentSkipsTheTour() {
        assertThat(Arguments.parse("loop").tour()).isFalse();
        assertThat(Arguments.parse("share").tour()).isFalse();
        assertThat(Arguments.parse("--seconds=5").tour()).isFalse();
    }

    @Test
    void shareComesFirstAndTakesTheSameOptions() {
        Arguments arguments = Arguments.parse("share", "--kafka=apache", "--seconds", "0");
        assertThat(arguments.mode()).isEqualTo(Mode.SHARE_GROUP_WITH_LEDGER);
        assertThat(Arguments.parse("share").mode()).isEqualTo(Mode.SHARE_GROUP);
        assertThat(arguments.kafka()).isEqualTo(Arguments.Kafka.APACHE);
        assertThat(arguments.seconds()).isZero();
        rejected("unknown argument share", "--keep", "share");
        rejected("unknown argument shared", "shared");
    }

    @Test
    void loopComesFirstAndNeedsNoLedger() {
        assertThat(Arguments.parse("loop", "--kafka=apache").mode()).isEqualTo(Mode.LOOP);
        rejected("Unmatched argument at index 1: 'share'", "loop", "share");
    }

    @Test
    void takesAnInputAndACluster() {
        Arguments arguments =
                Arguments.parse("--input", "in.csv", "--bootstrap-servers", "a:1,b:2", "--seconds", "7", "--keep");
        assertThat(arguments.input()).contains(Path.of("in.csv"));
        assertThat(arguments.bootstrapServers()).contains("a:1,b:2");
        assertThat(arguments.seconds()).isEqualTo(7);
        assertThat(arguments.keep()).isTrue();
    }

    @Test
    void anInputMayHaveAnEncoding() {
        assertThat(Arguments.parse("--input=a.csv").encoding()).hasToString("UTF-8");
        assertThat(Arguments.parse("--input=a.csv", "--encoding=cp1250").encoding())
                .hasToString("windows-1250");
        rejected("'--encoding': ANSI must be the name of an encoding", "--input=a.csv", "--encoding=ANSI");
        rejected("--encoding needs --input", "--encoding=UTF-8");
    }

    @Test
    void aValueMayFollowAnEqualsSign() {
        Arguments arguments = Arguments.parse("--kafka=apache", "--seconds=50", "--input=a=b.csv");
        assertThat(arguments.kafka()).isEqualTo(Arguments.Kafka.APACHE);
        assertThat(arguments.seconds()).isEqualTo(50);
        assertThat(arguments.input()).contains(Path.of("a=b.csv"));
    }

    @Test
    void theLastValueOfAnOptionCounts() {
        assertThat(Arguments.parse("--rate=200", "--rate=300").rate()).isEqualTo(300);
    }

    @Test
    void aFileNameMayBeginWithAnAtSign() {
        assertThat(Arguments.parse("--input", "@pom.xml").input()).contains(Path.of("@pom.xml"));
    }

    @Test
    void theMessageNamesTheWrongArgument() {
        rejected("Unknown option: '--broker'", "--broker", "1");
        rejected("Missing required parameter for option '--input'", "--input");
        rejected("Expected parameter for option '--input'", "--input", "--keep");
        rejected("--brokers 0 must be a number from 1 to 3", "--brokers", "0");
        rejected("'--brokers': 'three' is not an int", "--brokers", "three");
        rejected("'--kafka': real must be reference or apache", "--kafka=real");
        rejected("--kafka starts a cluster", "--kafka", "apache", "--bootstrap-servers", "a:1");
        rejected("--bootstrap-servers localhost must have the form HOST:PORT", "--bootstrap-servers", "localhost");
        rejected("--bootstrap-servers a:1, must have the form HOST:PORT", "--bootstrap-servers", "a:1,");
        rejected("--rate 99 must be a number from 100 to 100000", "--rate", "99");
        rejected("--seconds 601 must be a number from 0 to 600", "--seconds", "601");
        rejected("the port 65536 must be from 1 to 65535", "--bootstrap-servers", "a:1,b:65536");
        rejected("the port 0 must be from 1 to 65535", "--bootstrap-servers", "a:0");
        rejected("--brokers starts a cluster", "--bootstrap-servers", "a:1", "--brokers", "1");
        rejected("--keep needs --bootstrap-servers", "--keep");
    }

    private static void rejected(String message, String... args) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Arguments.parse(args))
                .withMessageContaining(message);
    }
}
