package dev.balsa.simulation;

import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * An invariant violation that failed a run.
 *
 * @param invariant its id, such as {@code I1}, {@code liveness} or {@code no-throw}
 * @param tail the preceding events, oldest first
 * @param cause the exception, if the core threw one
 */
public record Violation(
        String invariant,
        String message,
        double atSeconds,
        List<String> tail,
        @Nullable Throwable cause) {
    public Violation {
        tail = List.copyOf(tail);
    }

    @Override
    public String toString() {
        return String.format(Locale.ROOT, "%s at %.6fs: %s", invariant, atSeconds, message);
    }
}
