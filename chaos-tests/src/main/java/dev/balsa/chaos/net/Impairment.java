package dev.balsa.chaos.net;

import java.util.Collection;

/**
 * Degradation of a network link, in both directions.
 *
 * @param delayMs delay of every frame; preserves order
 * @param jitterMs maximum additional random delay
 * @param duplicatePercent share of frames delivered twice
 * @param reorderPercent share of frames held back for 2 to 20 ms, so that others overtake them
 */
public record Impairment(int delayMs, int jitterMs, int duplicatePercent, int reorderPercent) {
    private static final int MAX_MS = 60_000;

    public Impairment {
        if (delayMs < 0 || delayMs > MAX_MS || jitterMs < 0 || jitterMs > MAX_MS) {
            throw new IllegalArgumentException(
                    "Delay or jitter out of range: delay " + delayMs + " ms, jitter " + jitterMs + " ms");
        }
        checkPercent(duplicatePercent);
        checkPercent(reorderPercent);
    }

    private static void checkPercent(int percent) {
        if (percent < 0 || percent > 100) {
            throw new IllegalArgumentException("Percentage must be from 0 to 100: " + percent + " %");
        }
    }

    public static Impairment delay(int delayMs, int jitterMs) {
        return new Impairment(delayMs, jitterMs, 0, 0);
    }

    public static Impairment duplicate(int percent) {
        return new Impairment(0, 0, percent, 0);
    }

    public static Impairment reorder(int percent) {
        return new Impairment(0, 0, 0, percent);
    }

    /** Returns the maximum of each parameter. */
    static Impairment worst(Collection<Impairment> all) {
        int delayMs = 0;
        int jitterMs = 0;
        int duplicatePercent = 0;
        int reorderPercent = 0;
        for (Impairment one : all) {
            delayMs = Math.max(delayMs, one.delayMs);
            jitterMs = Math.max(jitterMs, one.jitterMs);
            duplicatePercent = Math.max(duplicatePercent, one.duplicatePercent);
            reorderPercent = Math.max(reorderPercent, one.reorderPercent);
        }
        return new Impairment(delayMs, jitterMs, duplicatePercent, reorderPercent);
    }

    /** Formats this impairment as an input line for {@code link-relay.c}. */
    String command() {
        return delayMs * 1_000L + " " + jitterMs * 1_000L + " " + duplicatePercent + " " + reorderPercent + "\n";
    }
}
