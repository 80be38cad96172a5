package dev.balsa.client.consumer;

import dev.balsa.client.config.ConfigException;
import java.time.Duration;
import java.time.format.DateTimeParseException;
import java.util.Locale;

/** The {@code auto.offset.reset} policy. */
sealed interface OffsetReset {
    /** Reset to the log start offset. */
    record Earliest() implements OffsetReset {}

    /** Reset to the end offset. */
    record Latest() implements OffsetReset {}

    /** Throw an exception. */
    record None() implements OffsetReset {}

    /** Reset to the first record no older than the duration. */
    record ByDuration(Duration duration) implements OffsetReset {}

    String BY_DURATION = "by_duration:";

    /** @throws ConfigException if the value is invalid */
    static OffsetReset parse(String option, String text) {
        String word = text.toLowerCase(Locale.ROOT);
        if (word.startsWith(BY_DURATION)) {
            return new ByDuration(duration(option, text));
        }
        return switch (word) {
            case "earliest" -> new Earliest();
            case "latest" -> new Latest();
            case "none" -> new None();
            default ->
                throw new ConfigException("option " + option + " = " + text
                        + ": must be earliest, latest, none, or by_duration: and an ISO-8601 duration such as PT2H");
        };
    }

    private static Duration duration(String option, String text) {
        try {
            Duration duration = Duration.parse(text.substring(BY_DURATION.length()));
            if (duration.isNegative()) {
                throw new ConfigException("option " + option + " = " + text + ": the duration must not be negative");
            }
            return duration;
        } catch (DateTimeParseException e) {
            throw new ConfigException(
                    "option " + option + " = " + text + ": not an ISO-8601 duration such as PT2H or P1DT12H");
        }
    }
}
