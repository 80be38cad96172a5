package dev.balsa.common.config;

import java.util.Collection;
import java.util.Optional;

/** Suggests a correction for a misspelled name. */
public final class Suggestion {
    private Suggestion() {}

    /** Returns the known name with the smallest edit distance, if it is close enough. */
    public static Optional<String> closest(String name, Collection<String> known) {
        int allowed = Math.max(2, name.length() / 4);
        String best = null;
        int bestDistance = allowed + 1;
        for (String candidate : known) {
            int distance = lacksLastWord(name, candidate) ? 1 : distance(name, candidate);
            if (distance < bestDistance) {
                best = candidate;
                bestDistance = distance;
            }
        }
        return Optional.ofNullable(best);
    }

    /** Matches, for example, {@code linger} against {@code linger.ms}. */
    private static boolean lacksLastWord(String name, String candidate) {
        return candidate.startsWith(name + ".") && candidate.lastIndexOf('.') == name.length();
    }

    /** Returns the Levenshtein distance. */
    private static int distance(String one, String other) {
        int[] previous = new int[other.length() + 1];
        for (int j = 0; j <= other.length(); j++) {
            previous[j] = j;
        }
        for (int i = 1; i <= one.length(); i++) {
            int[] row = new int[other.length() + 1];
            row[0] = i;
            for (int j = 1; j <= other.length(); j++) {
                int replaced = previous[j - 1] + (one.charAt(i - 1) == other.charAt(j - 1) ? 0 : 1);
                row[j] = Math.min(replaced, Math.min(previous[j], row[j - 1]) + 1);
            }
            previous = row;
        }
        return previous[other.length()];
    }
}
