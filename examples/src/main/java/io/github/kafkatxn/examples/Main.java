package io.github.kafkatxn.examples;

import io.github.kafkatxn.examples.demo.Arguments;
import io.github.kafkatxn.examples.demo.Demo;
import io.github.kafkatxn.examples.demo.Rows;
import io.github.kafkatxn.examples.tour.Tour;
import java.io.PrintStream;

/**
 * Runs {@link RowsToEvents} in several processes, makes processes and brokers fail, and counts the outputs. If the
 * first argument is {@code share}, it uses a share group, like {@link RowWorkers}. If it is {@code loop}, it uses a
 * {@code TransactionalLoop} instead of a processor.
 *
 * <p>Without arguments, the {@link Tour} of the four KIPs comes first. The argument {@code kips} runs only the tour.
 */
public final class Main {
    private Main() {}

    /**
     * Runs the demo. The exit status is 0 if every result was as guaranteed, 1 if not, and 2 if an argument is wrong.
     *
     * @param args see {@code --help}
     */
    public static void main(String[] args) {
        int status = run(args, System.out, System.err);
        if (status != 0) {
            System.exit(status);
        }
    }

    static int run(String[] args, PrintStream out, PrintStream err) {
        Arguments arguments;
        Rows rows;
        try {
            arguments = Arguments.parse(args);
            if (arguments.help()) {
                out.print(Arguments.usage());
                return 0;
            }
            rows = Rows.read(arguments.input(), arguments.encoding());
        } catch (IllegalArgumentException e) {
            err.println(e.getMessage());
            err.println("See --help for all options.");
            return 2;
        }
        if (arguments.tour()) {
            if (!Tour.run(out, err)) {
                return 1;
            }
            if (arguments.onlyTour()) {
                return 0;
            }
            out.println();
            out.println("Now a whole application: instances and a broker fail, and each row must come out once.");
        }
        return new Demo(arguments, rows, out, err).run();
    }
}
