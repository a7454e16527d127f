package io.github.kafkatxn.cli;

import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/**
 * A time as a person has typed it, and as the tool reads it.
 *
 * @param doubt why the text could also mean another time, and how to avoid that; null if it could not
 */
record TypedTime(String text, Instant instant, @Nullable String doubt) {
    private static final Pattern AGE_PART = Pattern.compile("(\\d{1,6}) ?(min|[wdhms]) ?");
    private static final Pattern AGE = Pattern.compile("(?:" + AGE_PART + ")++(?:ago)?");

    /** A dash directly after the date could begin a time or an offset, so it does not match. */
    private static final Pattern DATE = Pattern.compile("(?<date>\\d{4}-\\d\\d-\\d\\d)(?![-\\d])"
            + "(?:[Tt ] *(?<time>\\d\\d?:\\d\\d(?::\\d\\d(?:[.,]\\d{1,9})?)?))? *(?<zone>.*)");

    /** An offset can precede a name, as in the output of Java and Go. It then decides. */
    private static final Pattern OFFSET = Pattern.compile(
            "(?i)(?:UTC|GMT)? ?([+-])(\\d\\d?)(?::?(\\d\\d)(?::(\\d\\d))?)?(?:\\[[\\w/+-]+]| [A-Z]{3,5})?");

    private record Abbreviation(int hours, String region) {}

    /** Others, such as CST and IST, stand for several zones. */
    private static final Map<String, Abbreviation> ABBREVIATIONS = Map.of(
            "CET", new Abbreviation(1, "Europe/Paris"),
            "CEST", new Abbreviation(2, "Europe/Paris"),
            "EET", new Abbreviation(2, "Europe/Athens"),
            "EEST", new Abbreviation(3, "Europe/Athens"),
            "EST", new Abbreviation(-5, "America/New_York"),
            "EDT", new Abbreviation(-4, "America/New_York"),
            "PST", new Abbreviation(-8, "America/Los_Angeles"),
            "PDT", new Abbreviation(-7, "America/Los_Angeles"),
            "JST", new Abbreviation(9, "Asia/Tokyo"));

    static final class Converter implements ITypeConverter<Instant> {
        @Override
        public Instant convert(String text) {
            return parse(text.strip(), Instant.now().truncatedTo(ChronoUnit.SECONDS))
                    .instant();
        }
    }

    /** @throws TypeConversionException if the text is no time */
    static TypedTime parse(String text, Instant now) {
        if (text.matches("\\d{13}")) {
            return new TypedTime(text, Instant.ofEpochMilli(Long.parseLong(text)), null);
        }
        if (text.matches("\\d{10}")) {
            // Ten digits can also be a date with an hour.
            return new TypedTime(
                    text,
                    Instant.ofEpochSecond(Long.parseLong(text)),
                    "The number has no unit. If it counts seconds, write " + text + "000");
        }
        if (AGE.matcher(text).matches()) {
            Duration age = AGE_PART.matcher(text).results().map(TypedTime::age).reduce(Duration.ZERO, Duration::plus);
            return new TypedTime(text, now.minus(age), null);
        }
        Matcher parts = DATE.matcher(text);
        if (!parts.matches()) {
            throw new TypeConversionException("'" + text + "' must be a time such as 2030-01-31T12:00:00Z, a date,"
                    + " epoch milliseconds, or an age such as 1h30m");
        }
        try {
            LocalDateTime local = LocalDate.parse(parts.group("date")).atTime(timeOfDay(parts.group("time")));
            return inZone(text, local, parts.group("zone"));
        } catch (DateTimeException e) {
            throw new TypeConversionException("'" + text + "' must be a time that exists: "
                    + (e.getCause() == null ? e : e.getCause()).getMessage());
        }
    }

    private static Duration age(MatchResult part) {
        long number = Long.parseLong(part.group(1));
        return switch (part.group(2)) {
            case "w" -> Duration.ofDays(7 * number);
            case "d" -> Duration.ofDays(number);
            case "h" -> Duration.ofHours(number);
            case "m", "min" -> Duration.ofMinutes(number);
            default -> Duration.ofSeconds(number);
        };
    }

    private static LocalTime timeOfDay(@Nullable String text) {
        return text == null
                ? LocalTime.MIDNIGHT
                : LocalTime.parse((text.indexOf(':') == 1 ? "0" : "") + text.replace(',', '.'));
    }

    private static TypedTime inZone(String text, LocalDateTime local, String zone) {
        String name = zone.toUpperCase(Locale.ROOT);
        if (name.matches("|Z|Z\\[UTC]|UTC|GMT")) {
            return new TypedTime(
                    text,
                    local.toInstant(ZoneOffset.UTC),
                    name.isEmpty() ? "Write the time with its zone, such as " + local + "Z for UTC" : null);
        }
        Matcher offset = OFFSET.matcher(zone);
        if (offset.matches()) {
            int sign = offset.group(1).equals("-") ? -1 : 1;
            ZoneOffset given = ZoneOffset.ofHoursMinutesSeconds(
                    sign * number(offset.group(2)), sign * number(offset.group(3)), sign * number(offset.group(4)));
            return new TypedTime(text, local.toInstant(given), null);
        }
        Abbreviation abbreviation = ABBREVIATIONS.get(name);
        if (abbreviation != null) {
            ZoneOffset given = ZoneOffset.ofHours(abbreviation.hours());
            boolean inSeason = ZoneId.of(abbreviation.region()).getRules().isValidOffset(local, given);
            return new TypedTime(
                    text,
                    local.toInstant(given),
                    inSeason ? null : abbreviation.region() + " has another offset on that day. Write the offset");
        }
        ZoneId region = region(text, zone);
        List<ZoneOffset> offsets = region.getRules().getValidOffsets(local);
        return new TypedTime(
                text,
                local.atZone(region).toInstant(),
                offsets.size() == 1 ? null : "The clocks of " + region + " change at that time. Write the offset");
    }

    private static ZoneId region(String text, String zone) {
        return ZoneId.getAvailableZoneIds().stream()
                .filter(id -> id.contains("/") && id.equalsIgnoreCase(zone))
                .findFirst()
                .map(ZoneId::of)
                .orElseThrow(() -> new TypeConversionException("'" + text + "' has the unknown or ambiguous zone '"
                        + zone + "'. Write UTC, an offset such as +01:00, or a region such as Europe/Paris"));
    }

    private static int number(@Nullable String digits) {
        return digits == null ? 0 : Integer.parseInt(digits);
    }
}
