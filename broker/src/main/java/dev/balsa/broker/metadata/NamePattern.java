package dev.balsa.broker.metadata;

import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import dev.balsa.broker.error.FailureException;
import dev.balsa.common.error.ErrorReason;
import java.util.function.Predicate;

/** Compiles a client's regular expression. RE2 matches in linear time. */
public final class NamePattern {
    private static final int MAX_CHARS = 1_000;
    /** Limits the instructions of the compiled program. */
    private static final int MAX_STEPS = 1_000;

    private NamePattern() {}

    /**
     * Returns a thread-safe test of whole names.
     *
     * @param subject what the names stand for, for the error message
     * @throws FailureException {@code INVALID_PATTERN}
     */
    public static Predicate<String> compile(String subject, String pattern) throws FailureException {
        try {
            if (pattern.length() > MAX_CHARS) {
                throw new PatternSyntaxException("it has " + pattern.length() + " characters");
            }
            checkExpansion(pattern);
            Pattern compiled = Pattern.compile(pattern);
            if (compiled.programSize() > MAX_STEPS) {
                throw new PatternSyntaxException(
                        "it is too complex: " + compiled.programSize() + " steps, at most " + MAX_STEPS);
            }
            return compiled::matches;
        } catch (PatternSyntaxException e) {
            throw new FailureException(
                    ErrorReason.INVALID_PATTERN,
                    "invalid " + subject + " pattern: " + e.getMessage() + "; use RE2 syntax, at most " + MAX_CHARS
                            + " characters");
        }
    }

    /** Rejects a pattern by its estimated size. The estimate is deliberately high. */
    private static void checkExpansion(String pattern) {
        double size = pattern.length();
        double factor = 1;
        Matcher repetition =
                Pattern.compile("([a-z0-9.\\]]?)\\{(?:\\d+,)?(\\d+),?\\}").matcher(pattern);
        while (repetition.find()) {
            double count = Math.max(1, Double.parseDouble(repetition.group(2)));
            if (repetition.start(1) == repetition.end(1)) {
                factor *= count;
            } else {
                size += count;
            }
        }
        if (size * factor > 100_000) {
            throw new PatternSyntaxException("its repetition counts are too large");
        }
    }
}
