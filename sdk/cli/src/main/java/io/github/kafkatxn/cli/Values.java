package io.github.kafkatxn.cli;

import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Reads the values of flags. */
final class Values {
    private Values() {}

    /** A number without a unit means milliseconds, as in Kafka's own tools. */
    static final class Timeout implements ITypeConverter<Duration> {
        private static final Pattern TEXT = Pattern.compile("([1-9]\\d{0,8})(ms|s|m|min|h|)");

        @Override
        public Duration convert(String text) {
            Matcher parts = TEXT.matcher(text);
            if (parts.matches()) {
                long number = Long.parseLong(parts.group(1));
                Duration timeout = switch (parts.group(2)) {
                    case "h" -> Duration.ofHours(number);
                    case "m", "min" -> Duration.ofMinutes(number);
                    case "s" -> Duration.ofSeconds(number);
                    default -> Duration.ofMillis(number);
                };
                if (timeout.toDays() < 1) {
                    return timeout;
                }
            }
            throw new TypeConversionException("'" + text + "' must be a time below one day, such as 500ms, 30s or 2m");
        }
    }
}
