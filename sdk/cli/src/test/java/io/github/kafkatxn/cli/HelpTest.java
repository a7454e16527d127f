package io.github.kafkatxn.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import picocli.CommandLine;

class HelpTest {
    static Stream<String> commands() {
        return names(new CommandLine(KafkaTxnCommand.class));
    }

    private static Stream<String> names(CommandLine command) {
        return Stream.concat(
                Stream.of(command.getCommandSpec().qualifiedName()),
                command.getSubcommands().values().stream().flatMap(HelpTest::names));
    }

    @ParameterizedTest
    @MethodSource("commands")
    void theHelpFitsIn80Columns(String command) {
        String help = Run.of((command + " --help").replace("kafka-txn ", "")).ok();

        assertThat(help.lines()).isNotEmpty().allMatch(line -> line.length() <= 80);
    }
}
