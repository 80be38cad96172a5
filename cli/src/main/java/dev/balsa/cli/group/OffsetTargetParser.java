package dev.balsa.cli.group;

import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Units;
import dev.balsa.client.admin.OffsetTarget;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeParseException;

/** Parses the {@code --to} argument of the commands that reset offsets. */
public final class OffsetTargetParser {
    private OffsetTargetParser() {}

    public static OffsetTarget parse(String text) {
        try {
            return switch (text) {
                case "earliest" -> new OffsetTarget.Earliest();
                case "latest" -> new OffsetTarget.Latest();
                case "current" -> new OffsetTarget.Current();
                default -> value(text);
            };
        } catch (IllegalArgumentException | DateTimeParseException e) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "'" + text + "' is not a valid reset target",
                    "--to earliest, latest, current, an offset, +N, -N, 2026-01-31T10:00:00Z or -1h");
        }
    }

    private static OffsetTarget value(String text) {
        if (text.startsWith("P")) {
            return new OffsetTarget.Ago(Duration.parse(text));
        }
        if (text.contains("T")) {
            return new OffsetTarget.At(Instant.parse(text));
        }
        if (Units.isTimeAgo(text)) {
            return new OffsetTarget.Ago(Units.duration(text.substring(1)));
        }
        long number = Long.parseLong(text);
        return text.startsWith("+") || number < 0 ? new OffsetTarget.ShiftBy(number) : new OffsetTarget.Offset(number);
    }
}
