package dev.balsa.cli;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.ToLongFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Parses and prints durations such as {@code 1h30m} and sizes such as {@code 1.5GiB}. */
public final class Units {
    private static final String NUMBER = "[0-9]+(?:[.][0-9]+)?";
    private static final Pattern PART = Pattern.compile("\\G(" + NUMBER + ") ?([a-zA-Z]+)");

    private static final Scale TIME = new Scale(
            "a duration such as 500ms, 30s, 5m, 1h30m or 7d",
            Map.of("ms", 1L, "s", 1_000L, "m", 60_000L, "h", 3_600_000L, "d", 86_400_000L));
    private static final Scale SIZE = new Scale(
            "a size such as 512B, 64KiB, 10MB or 1.5GiB",
            Map.ofEntries(
                    Map.entry("B", 1L),
                    Map.entry("KiB", 1L << 10),
                    Map.entry("MiB", 1L << 20),
                    Map.entry("GiB", 1L << 30),
                    Map.entry("TiB", 1L << 40),
                    Map.entry("KB", 1_000L),
                    Map.entry("MB", 1_000_000L),
                    Map.entry("GB", 1_000_000_000L),
                    Map.entry("TB", 1_000_000_000_000L)));

    private record Scale(String expected, Map<String, Long> factors) {
        /** Rounds up to the smallest unit, since 0 often has a special meaning. */
        long parse(String text) {
            Matcher part = PART.matcher(text);
            BigDecimal sum = BigDecimal.ZERO;
            int end = -1;
            while (part.find()) {
                Long factor = factors.get(part.group(2));
                if (factor == null) {
                    break;
                }
                sum = sum.add(new BigDecimal(part.group(1)).multiply(BigDecimal.valueOf(factor)));
                end = part.end();
            }
            if (end != text.length() || sum.compareTo(BigDecimal.valueOf(Long.MAX_VALUE)) > 0) {
                throw new IllegalArgumentException("'" + text + "' is not " + expected);
            }
            return sum.setScale(0, RoundingMode.CEILING).longValueExact();
        }

        /** Uses the largest unit that divides the value, unless that is the smallest unit. */
        Optional<String> print(long value) {
            return factors.entrySet().stream()
                    .filter(unit -> unit.getValue() > 1 && value % unit.getValue() == 0)
                    .max(Map.Entry.comparingByValue())
                    .map(unit -> value / unit.getValue() + unit.getKey());
        }
    }

    private Units() {}

    /**
     * Parses a duration; a number without a unit is in seconds.
     *
     * @throws IllegalArgumentException if the text is malformed, negative or too large
     */
    public static Duration duration(String text) {
        return Duration.ofMillis(TIME.parse(text.matches(NUMBER) ? text + "s" : text));
    }

    /** Tells a position such as {@code -15m} from a number of records such as {@code -15}. */
    public static boolean isTimeAgo(String text) {
        return text.matches("-[0-9].*[a-z]");
    }

    /**
     * Parses a size; a number without a unit is in bytes.
     *
     * @throws IllegalArgumentException if the text is malformed, negative or too large
     */
    public static long bytes(String text) {
        return SIZE.parse(text.matches("[0-9]+") ? text + "B" : text);
    }

    /** Prints a size rounded for display, such as {@code 1.5 GiB}. */
    public static String printBytes(long bytes) {
        int power = (63 - Long.numberOfLeadingZeros(bytes)) / 10;
        return bytes < 1_024
                ? bytes + " B"
                : String.format(Locale.ROOT, "%.1f %ciB", bytes / Math.pow(1_024, power), "KMGTPE".charAt(power - 1));
    }

    /** Prints a positive duration exactly, such as {@code 6h}. */
    public static String printMs(long ms) {
        return TIME.print(ms).orElse(ms + "ms");
    }

    /** Replaces units in the values of options with the plain numbers that brokers and Kafka's tools expect. */
    public static Map<String, String> expand(Map<String, String> options) {
        Map<String, String> expanded = new LinkedHashMap<>(options);
        expanded.replaceAll((name, value) -> {
            Scale scale = scaleOf(name);
            try {
                return scale != null && PART.matcher(value).lookingAt() ? Long.toString(scale.parse(value)) : value;
            } catch (IllegalArgumentException e) {
                throw new CommandFailure(
                        ExitCode.USAGE, name + ": " + e.getMessage(), "one of these units, or a plain number");
            }
        });
        return expanded;
    }

    /** Returns a comment such as {@code # 7d} to append to the value of an option, or an empty string. */
    public static String comment(String name, String value) {
        if (value.equals(Long.toString(Long.MAX_VALUE))) {
            return "  # unlimited";
        }
        Scale scale = scaleOf(name);
        return scale == null || !value.matches("[1-9][0-9]{0,17}")
                ? ""
                : scale.print(Long.parseLong(value)).map(text -> "  # " + text).orElse("");
    }

    private static @Nullable Scale scaleOf(String option) {
        if (option.endsWith(".ms")) {
            return TIME;
        }
        return option.matches(".*\\b(bytes\\b.*|memory|throttled[.]rate|(batch|request|buffer)[.]size)") ? SIZE : null;
    }

    private static long convert(String text, ToLongFunction<String> parser, long max) {
        try {
            long value = parser.applyAsLong(text);
            if (value <= max) {
                return value;
            }
        } catch (IllegalArgumentException e) {
            throw new TypeConversionException(e.getMessage());
        }
        throw new TypeConversionException("'" + text + "' is too large");
    }

    /** Converts the argument of a flag with {@link #duration}. */
    public static final class Seconds implements ITypeConverter<Double> {
        @Override
        public Double convert(String text) {
            return Units.convert(text, given -> duration(given).toMillis(), Integer.MAX_VALUE * 1_000L) / 1e3;
        }
    }

    /** Like {@link Seconds}, and rounds up. */
    public static final class WholeSeconds implements ITypeConverter<Integer> {
        @Override
        public Integer convert(String text) {
            return (int) Math.ceil(new Seconds().convert(text));
        }
    }

    /** Converts the argument of a flag with {@link #bytes}. */
    public static final class Size implements ITypeConverter<Integer> {
        @Override
        public Integer convert(String text) {
            return (int) Units.convert(text, Units::bytes, Integer.MAX_VALUE);
        }
    }
}
