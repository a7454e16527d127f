package io.github.kafkatxn.apache;

import java.util.Objects;
import java.util.regex.Pattern;

/** Checks settings. The exception contains the setting, the refused value and the allowed values. */
final class SettingChecks {
    private SettingChecks() {}

    /** Returns the value if it is between the bounds, both included. */
    static <T extends Comparable<T>> T range(String setting, T value, T min, T max) {
        if (Objects.requireNonNull(value, setting).compareTo(min) < 0 || value.compareTo(max) > 0) {
            throw new IllegalArgumentException(setting + " " + value + ": it must be from " + min + " to " + max);
        }
        return value;
    }

    /** Returns the value if the whole value matches the pattern. */
    static String matching(String setting, String value, Pattern pattern) {
        if (!pattern.matcher(value).matches()) {
            throw new IllegalArgumentException(setting + " '" + value + "': it must match " + pattern);
        }
        return value;
    }
}
