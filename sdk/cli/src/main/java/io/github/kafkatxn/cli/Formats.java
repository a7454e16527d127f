package io.github.kafkatxn.cli;

import io.github.kafkatxn.internal.record.RecordText;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Values as people read them. */
final class Formats {
    private static final int KEY_WIDTH = 40;

    private Formats() {}

    /** {@return the text, or hex if the bytes are binary} Many binary formats happen to be valid UTF-8. */
    static String content(byte @Nullable [] bytes) {
        if (bytes == null) {
            return "(null)";
        }
        RecordText decoded = RecordText.of(bytes);
        String text = Objects.requireNonNull(decoded.text());
        boolean binary = decoded.isBinary()
                || text.chars().anyMatch(each -> Character.isISOControl(each) && "\t\r\n".indexOf(each) < 0);
        return binary ? "0x" + HexFormat.of().formatHex(bytes) : text;
    }

    /** {@return a key that fits into a column} */
    static String key(byte @Nullable [] key) {
        return shortened(content(key), KEY_WIDTH);
    }

    static String simpleName(String className) {
        return className.substring(className.lastIndexOf('.') + 1);
    }

    static String shortened(String text, int width) {
        return text.codePointCount(0, text.length()) <= width
                ? text
                : text.substring(0, text.offsetByCodePoints(0, width - 3)) + "...";
    }

    /** {@return the two largest units, such as {@code 3h05m}} */
    static String duration(Duration time) {
        if (time.isNegative()) {
            return "-" + duration(time.negated());
        }
        if (time.toDays() > 0) {
            return time.toDays() + "d" + twoDigits(time.toHoursPart()) + "h";
        }
        if (time.toHours() > 0) {
            return time.toHours() + "h" + twoDigits(time.toMinutesPart()) + "m";
        }
        return time.toMinutes() > 0
                ? time.toMinutes() + "m" + twoDigits(time.toSecondsPart()) + "s"
                : time.toSeconds() + "s";
    }

    static String count(long number, String noun) {
        return number + " " + noun + (number == 1 ? "" : "s");
    }

    private static String twoDigits(int number) {
        return number < 10 ? "0" + number : Integer.toString(number);
    }
}
