import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The commands that a guide may use. They name no broker except the local server. */
enum Command {
    /** Does not run, because the private repository already has the jars. */
    INSTALL("mvn -q install -Dpublished"),

    /** Applies to the later commands of its terminal. */
    DEFINITION("alias kafka-txn=\"java -jar \\$PWD/[\\w/-]+\\.jar\"|[A-Z]+=\"OPTIONS\""),

    /** Runs until Ctrl-C. */
    SERVER("java -jar [\\w/-]+/kafka-txn-cluster\\.jar( --no-auto-create| --(topic|share-group|share-version) WORD)*"),

    /** Runs until it ends, or until Ctrl-C. */
    PROGRAM("mvn -q compile exec:java -Dexec\\.mainClass=WORD( -Dexec\\.args=\"BROKER( WORD)*\")?"),

    /** Runs once. */
    WRITE("(echo \"[\\w: -]+\"|printf '[\\w:\\\\ -]+') \\| kcat -P -b BROKER -t WORD -K:|kafka-txn OPTIONS --execute"),

    /** Changes nothing, so it is repeated until the commit that it should show has arrived. */
    READ("kcat -C -b BROKER -t WORD -K: -e -q( \\| tail -1)?|kafka-txn (?!.*--execute)OPTIONS");

    static final int PORT = 9092;

    private final Pattern pattern;

    Command(String syntax) {
        pattern = Pattern.compile(syntax.replace("OPTIONS", "( ?(BROKER|\\$[A-Z]+|WORD))+")
                .replace("WORD", "[\\w.-]++")
                .replace("BROKER", "localhost:" + PORT));
    }

    static Command of(String text) {
        String line = text.replaceAll("\\s*\\\\\n\\s*", " ");
        return Stream.of(values())
                .filter(command -> command.pattern.matcher(line).matches())
                .findFirst()
                .orElseThrow(
                        () -> new Mismatch(".ci/guide-runner/Command.java does not list this command:\n$ " + text));
    }

    boolean needsServer() {
        return this == PROGRAM || this == WRITE || this == READ;
    }
}
