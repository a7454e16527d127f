package io.github.kafkatxn.payments;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.yaml.snakeyaml.Yaml;

/** Evaluates the alert rules for the instances of one service. Names of alerts lack their prefix KafkaTxn. */
record Promtool(Path folder) {
    static final Path RULES = PaymentsContract.DEPLOY.resolve("alerts.yaml").toAbsolutePath();

    static boolean isInstalled() {
        return Stream.of(System.getenv("PATH").split(File.pathSeparator))
                .anyMatch(each -> new File(each, "promtool").canExecute());
    }

    /** These alerts fire at some time. Others may fire too. */
    void assertFire(Timeline instance, String... alerts) throws Exception {
        check(String.join("|", alerts), List.of(alerts), instance);
    }

    /** These alerts fire at some time, and no other. */
    void assertOnly(Timeline instance, String... alerts) throws Exception {
        check(".+", List.of(alerts), instance);
    }

    void assertNever(Timeline instance, String alert) throws Exception {
        check(alert, List.of(), instance);
    }

    void assertSilent(Timeline... instances) throws Exception {
        check(".+", List.of(), instances);
    }

    private void check(String examined, List<String> expected, Timeline... instances) throws Exception {
        String fired =
                "group by (alertname) (last_over_time(ALERTS{alertstate='firing', alertname=~'KafkaTxn(%s)'}[2d]))"
                        .formatted(examined);
        var samples = expected.stream()
                .map(alert -> Map.of("labels", "{alertname='KafkaTxn" + alert + "'}", "value", 1))
                .toList();
        String end = (instances[0].minutes().size() - 1) + "m";
        var query = Map.of("expr", fired, "eval_time", end, "exp_samples", samples);
        var test = Map.of("interval", "1m", "input_series", input(instances), "promql_expr_test", List.of(query));
        Path file = Files.writeString(
                folder.resolve("test.yaml"),
                new Yaml().dump(Map.of("rule_files", List.of(RULES.toString()), "tests", List.of(test))));

        Process process = new ProcessBuilder("promtool", "test", "rules", file.toString())
                .redirectErrorStream(true)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as("%s", output).isZero();
    }

    private static List<Map<String, String>> input(Timeline... instances) {
        List<Map<String, String>> input = new ArrayList<>();
        for (int number = 0; number < instances.length; number++) {
            Timeline instance = instances[number];
            String target = "{job='service',instance='pod-" + number + "',";
            instance.series()
                    .forEach(series -> input.add(Map.of(
                            "series",
                            series.contains("{") ? series.replaceFirst("\\{", target) : series + target + "}",
                            "values",
                            instance.valuesOf(series))));
        }
        return input;
    }
}
