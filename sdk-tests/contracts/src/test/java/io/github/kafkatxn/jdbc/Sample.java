package io.github.kafkatxn.jdbc;

import io.github.kafkatxn.cluster.ClusterSettings;
import io.github.kafkatxn.cluster.ReferenceCluster;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.Collections;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;

/**
 * The tables and the cluster that a released version has left behind. {@code samples/WriteSample.java} describes them.
 */
@SuppressWarnings("NullAway")
final class Sample {
    static final String ARCHIVE = "kafka-txn-cluster.data";

    private Sample() {}

    static byte[] file(String name) {
        try (InputStream in = Sample.class.getResourceAsStream("/samples/6af203d5/" + name)) {
            return Objects.requireNonNull(in, name).readAllBytes();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static ReferenceCluster startCluster(Path folder) throws IOException {
        return startCluster(folder, file(ARCHIVE));
    }

    static ReferenceCluster startCluster(Path folder, byte[] archive) throws IOException {
        Files.write(folder.resolve(ARCHIVE), archive);
        return ReferenceCluster.start(
                ClusterSettings.builder().nodes(1).data(folder).build());
    }

    /** Creates the tables with the statements of the released version, and fills them. */
    static void restoreTables(Database database) throws SQLException {
        database.inTransaction(sql -> {
            String schema = text((sql.isMySql() ? "mysql" : sql.product().toLowerCase(Locale.ROOT)) + ".sql");
            for (String statement : schema.replace("kafka_txn_", "#").split(";\\s*", 0)) {
                sql.update(statement);
            }
            // The database generates the ids of the outbox. Those of the sample begin at 2.
            sql.update("INSERT INTO #outbox (topic_name, content) VALUES ('', ?)", (Object) new byte[0]);
            sql.update("DELETE FROM #outbox");
            for (String table : List.of("positions", "outputs", "outbox", "relay")) {
                for (Map<String, Object> row : rows(table)) {
                    if (table.equals("outbox")) {
                        row.remove("id");
                    }
                    sql.update(
                            "INSERT INTO #" + table + " (" + String.join(",", row.keySet()) + ") VALUES ("
                                    + String.join(",", Collections.nCopies(row.size(), "?")) + ")",
                            row.values().toArray());
                }
            }
            return true;
        });
    }

    /** {@return for each row, the columns that are not null} */
    static List<Map<String, Object>> rows(String table) {
        List<String[]> lines =
                text(table + ".tsv").lines().map(line -> line.split("\t", -1)).toList();
        return lines.stream().skip(1).map(values -> row(lines.get(0), values)).toList();
    }

    private static Map<String, Object> row(String[] columns, String[] values) {
        Map<String, Object> row = new LinkedHashMap<>();
        for (int i = 0; i < columns.length; i++) {
            if (values[i].startsWith("\\x")) {
                row.put(columns[i], HexFormat.of().parseHex(values[i].substring(2)));
            } else if (values[i].matches("\\d+")) {
                row.put(columns[i], Long.valueOf(values[i]));
            } else if (!values[i].equals("null")) {
                row.put(columns[i], values[i]);
            }
        }
        return row;
    }

    private static String text(String name) {
        return new String(file(name), StandardCharsets.UTF_8);
    }
}
