package io.github.kafkatxn.contract.environment;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The manual's table of the oldest versions. It chooses the jars of the tests, which the POM of this module copies. */
final class OldestVersions {
    private static final Path PAGE = Path.of("../../sdk/docs/reference/versions.md");
    private static final Path JARS = Path.of("target/oldest");
    private static final Pattern ROW = Pattern.compile("(?m)^\\| (`.+`) \\| (\\d[\\d.]*) \\|");
    private static final Pattern ARTIFACT = Pattern.compile("`(.+?)`");

    private OldestVersions() {}

    /** {@return the version of each artifact} */
    static Map<String, String> table() throws IOException {
        Map<String, String> versions = new TreeMap<>();
        ROW.matcher(Files.readString(PAGE))
                .results()
                .forEach(row -> ARTIFACT.matcher(row.group(1))
                        .results()
                        .forEach(artifact -> versions.put(artifact.group(1), row.group(2))));
        assertThat(versions).as("the table in %s", PAGE).isNotEmpty();
        return versions;
    }

    /** {@return the jars of the table, and the others of the same releases that the tests need} */
    static List<Path> jars() throws IOException {
        Map<String, String> table = table();
        table.forEach((artifact, version) -> assertThat(JARS.resolve(artifact + "-" + version + ".jar"))
                .as("the POM must copy each version in %s", PAGE)
                .exists());
        try (Stream<Path> jars = Files.list(JARS)) {
            return jars.filter(jar -> table.values().stream()
                            .anyMatch(version -> jar.toString().endsWith("-" + version + ".jar")))
                    .toList();
        }
    }
}
