package dev.balsa.cli.records;

import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Units;
import java.time.Instant;
import java.time.format.DateTimeParseException;

/** The parsed {@code --from} argument. */
sealed interface StartPosition {
    record Earliest() implements StartPosition {}

    record Latest() implements StartPosition {}

    record Offset(long offset) implements StartPosition {}

    /** This many offsets before the end of each partition. */
    record Last(long count) implements StartPosition {}

    /** The first record with a timestamp at or after this time. */
    record Time(Instant time) implements StartPosition {}

    static StartPosition parse(String text) {
        return switch (text) {
            case "earliest" -> new Earliest();
            case "latest" -> new Latest();
            default -> text.startsWith("@") ? time(text) : number(text);
        };
    }

    private static StartPosition time(String text) {
        try {
            return new Time(Instant.parse(text.substring(1)));
        } catch (DateTimeParseException e) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "'" + text.substring(1) + "' is not a valid ISO-8601 timestamp",
                    "--from @2026-03-01T00:00:00Z");
        }
    }

    private static StartPosition number(String text) {
        try {
            if (Units.isTimeAgo(text)) {
                return new Time(Instant.now().minus(Units.duration(text.substring(1))));
            }
            long number = Long.parseLong(text);
            return text.startsWith("-") ? new Last(Math.negateExact(number)) : new Offset(number);
        } catch (IllegalArgumentException | ArithmeticException e) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "'" + text + "' is not a valid start position",
                    "--from earliest, latest, an offset, -10, -15m or @TIME");
        }
    }
}
