package dev.balsa.log.segment;

import java.nio.file.Path;

/**
 * File names in a group's directory. A segment is named by its number, which is its base offset unless segments without
 * records have taken that.
 */
final class SegmentNames {
    static final String MANIFEST = "manifest";
    static final String LOG_SUFFIX = ".log";
    static final String INDEX_SUFFIX = ".idx";
    /** Suffix of partly written files, which recovery deletes. */
    static final String UNFINISHED_SUFFIX = ".tmp";

    private static final int DIGITS = 20;

    private SegmentNames() {}

    /** Returns the number of the segment after {@code previous}, which is -1 for the first. */
    static long next(long previous, long baseOffset) {
        return Math.max(previous + 1, baseOffset);
    }

    static long number(Path log) {
        return number(String.valueOf(log.getFileName()), LOG_SUFFIX);
    }

    static Path log(Path directory, long number) {
        return directory.resolve(digits(number) + LOG_SUFFIX);
    }

    static Path index(Path directory, long number) {
        return directory.resolve(digits(number) + INDEX_SUFFIX);
    }

    static Path manifest(Path directory) {
        return directory.resolve(MANIFEST);
    }

    /** The segment number in a file name with this suffix, -1 if the name is not of that form. */
    static long number(String name, String suffix) {
        if (name.length() != DIGITS + suffix.length() || !name.endsWith(suffix)) {
            return -1;
        }
        long number = 0;
        for (int i = 0; i < DIGITS; i++) {
            char digit = name.charAt(i);
            if (digit < '0' || digit > '9' || number > (Long.MAX_VALUE - 9) / 10) {
                return -1;
            }
            number = number * 10 + (digit - '0');
        }
        return number;
    }

    private static String digits(long number) {
        String digits = Long.toString(number);
        return "0".repeat(DIGITS - digits.length()) + digits;
    }
}
