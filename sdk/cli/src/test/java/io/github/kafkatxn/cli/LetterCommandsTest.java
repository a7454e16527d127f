package io.github.kafkatxn.cli;

import static io.github.kafkatxn.cli.Letters.letter;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.TopicRecord;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class LetterCommandsTest {
    @AutoClose
    private final Letters cluster = new Letters();

    private Run letters(String line) {
        return Run.of("letters " + line + cluster.flags);
    }

    private List<String> keys(String topic) {
        return cluster.kafka.records(topic).stream().map(TopicRecord::key).toList();
    }

    @Test
    void onlyExecuteChangesTheSelectedLetters() {
        cluster.write(
                Stream.of(letter("@a", "x.Bug"), letter("b", "x.Bug"), letter("c", "x.Bad"), letter("d", "x.Bad")));
        cluster.commit("retries", 0, 0);
        cluster.commit("replays", 0, 0);

        assertThat(letters("replay --all --retry-topic retries").ok()).contains("Dry run", "4 dead letters to retries");
        assertThat(letters("discard --all --json").json())
                .containsEntry("count", 4)
                .containsEntry("dryRun", true);
        assertThat(letters("count --json").json())
                .containsEntry("byException", Map.of("x.Bug", 2, "x.Bad", 2))
                .containsEntry("byInputTopic", Map.of("orders", 4));

        letters("replay --key @a --retry-topic retries --execute").ok();
        letters("replay --exception x.Bug --retry-topic retries --replay-topic replays --execute")
                .ok();
        assertThat(letters("discard --before 2000-01-01T00:00+01:00 --execute").out())
                .contains("Discarded 0 dead letters");
        assertThat(letters("discard --key-hex 0x63 --since 2000-01-01T00:00:00Z --execute")
                        .ok())
                .contains("Discarded 1 dead letter.");

        assertThat(keys("retries")).containsExactly("@a");
        assertThat(keys("replays")).containsExactly("b");
        assertThat(letters("list --json").ok()).hasLineCount(1).contains("\"key\":\"d\"");
    }

    @Test
    void allAlsoListsReplayedAndDiscardedLettersWithTheirState() {
        cluster.write(Stream.of(letter("a", "E"), letter("b", "E")));
        cluster.commit("replays", 0, 0);
        letters("replay --key a --replay-topic replays --execute").ok();
        letters("discard --key b --execute").ok();
        cluster.write(Stream.of(letter("b", "E")));

        assertThat(letters("list --all").ok().lines())
                .map(line -> line.split(" +", -1)[1])
                .containsExactly("STATE", "replayed", "discarded", "open");
        assertThat(letters("list --all --key b --limit 1 --json").json()).containsEntry("state", "discarded");
        assertThat(letters("list --all --key a").ok()).hasLineCount(2);
        assertThat(letters("list --key b").ok()).hasLineCount(2).doesNotContain("STATE");
        assertThat(letters("list --key b --json").json()).doesNotContainKey("state");

        Run empty = letters("list --key a --json");
        assertThat(empty.code()).isZero();
        assertThat(empty.out()).isEmpty();
        assertThat(empty.err()).hasLineCount(1).contains("leaves out 1 replayed or discarded dead letter.", "--all");
        assertThat(letters("list --key c").err())
                .contains("selects no dead letter")
                .doesNotContain("--all");

        String renamed = "letters list --all --json --key a" + cluster.flags.replace("payments", "renamed");
        assertThat(Run.of(renamed).out()).isEmpty();
        assertThat(Run.of(renamed + " --former-group payments").json()).containsEntry("state", "replayed");
    }

    @Test
    void aReplayToATopicThatTheGroupDoesNotReadNeedsForce() {
        cluster.write(Stream.of(letter("a", "E"), letter("b", "E")));
        cluster.commit("retries", 0, 0);

        letters("replay --all --replay-topic replays").fails(Exit.REFUSED, "does not read", "[retries]", "--force");
        letters("replay --all --replay-topic replays --execute").fails(Exit.REFUSED, "does not read");
        letters("replay --input-topic orders --to-input-topics --execute").fails(Exit.REFUSED, "topic orders");
        assertThat(letters("replay --all --to-input-topics --execute").err())
                .contains("does not read the topic orders");
        assertThat(letters("count").ok()).startsWith("2 dead letters");

        Run forced = letters("replay --key a --replay-topic replays --execute --force");
        assertThat(forced.code()).isZero();
        assertThat(forced.err()).startsWith("hint: ");
        assertThat(keys("replays")).containsExactly("a");

        cluster.commit("orders", 0, 0);
        letters("replay --all --to-input-topics --execute").ok();
        assertThat(keys("orders")).containsExactly("b");
    }

    /** The group reads its input, too. But so do other groups, which would process the records again. */
    @Test
    void anInputTopicIsNoReplayTopic() {
        cluster.write(Stream.of(letter("a", "E"), letter("b", "E")));
        cluster.commit("orders", 0, 0);

        for (String target : List.of("--replay-topic", "--retry-topic")) {
            letters("replay --all --execute " + target + " orders").fails(Exit.REFUSED, "orders", "input topic");
        }
        assertThat(keys("orders")).isEmpty();

        assertThat(letters("replay --all --execute --force --replay-topic orders")
                        .err())
                .startsWith("hint: ")
                .hasLineCount(1);
        assertThat(keys("orders")).containsExactlyInAnyOrder("a", "b");
    }

    @Test
    void noContentIsLostOrReachesTheTerminal() {
        String hostile = "\u001b[2J\u009b\u202e\u007f";
        var letter = letter(new byte[] {(byte) 0xff, 0}, "Zoë\n€".getBytes(UTF_8), "E" + hostile);
        letter.headers().add(hostile, hostile.getBytes(UTF_8)).add("empty", null);
        cluster.write(Stream.of(letter));
        String id = (String) letters("list --json").json().get("id");

        Run json = letters("show --json --id " + id);
        assertThat(json.json())
                .containsEntry("key", "/wA=")
                .containsEntry("keyEncoding", "base64")
                .containsEntry("value", "Zoë\n€")
                .containsEntry("exception", "E" + hostile);
        assertThat(json.ok().strip()).matches("[ -~]+");
        assertThat(letters("show --id " + id).ok())
                .contains("0xff00", "Zoë\\n€", "\\u001b[2J\\u009b\\u202e\\u007f", "(null)");
        for (String command : List.of("show --id " + id, "list", "count", "count --exception other")) {
            Run run = letters(command);
            assertThat(run.out() + run.err())
                    .contains("\\u001b")
                    .doesNotContainPattern("[\u001b\u009b\u202e\u007f\ufffd]");
        }

        var ascii = new ByteArrayOutputStream();
        run(new Terminal(ascii, ascii, US_ASCII, false), "show --id " + id);
        assertThat(ascii.toString(UTF_8)).contains("Zo\\u00eb\\n\\u20ac");
    }

    @Test
    void mistakesAndUnreadableRecordsAreNamed() {
        cluster.write(Stream.of(letter("a", "x.Bug"), letter("b", "x.Bug")));

        assertThat(letters("count --exception y.Bug").err()).contains("hint: ", "x.Bug");
        assertThat(Run.of("letters list" + cluster.flags.replace("payments", "paymnts"))
                        .err())
                .contains("there: payments");
        assertThat(Run.of("letters count --former-group payments" + cluster.flags.replace("payments", "new"))
                        .ok())
                .startsWith("2 dead letters");
        Run.of("letters count" + cluster.flags + "s").fails(Exit.FAILED, "topic deads does not exist");
        letters("replay --all --retry-topic retry").fails(Exit.FAILED, "topic retry does not exist");
        String id = (String) letters("list --limit 1 --json").json().get("id");
        assertThat(letters("list --limit 1").ok()).hasLineCount(2);
        letters("discard --execute --id " + id).ok();
        letters("show --id " + id).fails(Exit.FAILED, "has no dead letter " + id);

        cluster.write(Stream.of(new ProducerRecord<>("dead", new byte[1])));
        Run count = letters("count");
        assertThat(count.out()).startsWith("1 dead letter");
        assertThat(count.err()).contains("problem: dead-0@2", "is missing");
        assertThat(count.code()).isEqualTo(Exit.INCOMPLETE);
    }

    @Test
    void onlyATerminalShowsProgressAndAFullDiskIsAnError() {
        cluster.write(Stream.of(letter("a", "E")));
        var err = new ByteArrayOutputStream();

        assertThat(run(new Terminal(OutputStream.nullOutputStream(), err, UTF_8, true), "count"))
                .isZero();
        assertThat(err.toString(UTF_8)).matches("1 dead letters read\\.{3}\r +\r");

        err.reset();
        OutputStream full = new OutputStream() {
            @Override
            public void write(int value) throws IOException {
                write(new byte[1], 0, 1);
            }

            @Override
            public void write(byte[] bytes, int from, int length) throws IOException {
                throw new IOException("No space left on device");
            }
        };
        assertThat(run(new Terminal(full, err, UTF_8, false), "list")).isEqualTo(Exit.FAILED);
        assertThat(err.toString(UTF_8))
                .isEqualToIgnoringNewLines("error: Could not write the output: No space left on device");
    }

    private int run(Terminal terminal, String line) {
        return KafkaTxnCommand.run(terminal, ("letters " + line + cluster.flags).split(" ", -1));
    }
}
