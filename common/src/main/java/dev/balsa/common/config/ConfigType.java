package dev.balsa.common.config;

import dev.balsa.common.net.Endpoint;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Parses and validates the value of an option.
 *
 * @param kind the type by which Kafka's DescribeConfigs reports the option
 * @param range describes the valid values
 * @param parser throws {@link IllegalArgumentException} for an invalid value
 */
public record ConfigType<T>(Kind kind, String range, Function<Object, T> parser) {
    /** The longest string of Kafka's protocol. */
    private static final int MAX_CHARS = Short.MAX_VALUE;

    /** Kafka's types of options (KIP-569). */
    public enum Kind {
        BOOLEAN,
        STRING,
        INT,
        SHORT,
        LONG,
        DOUBLE,
        LIST,
        CLASS,
        PASSWORD
    }

    /** A type that is reported as a string. */
    public ConfigType(String range, Function<Object, T> parser) {
        this(Kind.STRING, range, parser);
    }

    /** A type that parses the string form of a value, without surrounding whitespace. */
    public static <T> ConfigType<T> ofText(String range, Function<String, T> parser) {
        return new ConfigType<>(range, value -> parser.apply(value.toString().strip()));
    }

    public static ConfigType<Long> longNumber(long min, long max) {
        return ofText(min + " to " + max, text -> checkRange(parseLong(text), min, max))
                .as(Kind.LONG);
    }

    public static ConfigType<Integer> number(int min, int max) {
        return ofText(min + " to " + max, text -> (int) checkRange(parseLong(text), min, max))
                .as(Kind.INT);
    }

    public static ConfigType<Long> atLeast(long min) {
        return longNumber(min, Long.MAX_VALUE).describedAs(min == Long.MIN_VALUE ? "any number" : "at least " + min);
    }

    public static ConfigType<Integer> intAtLeast(int min) {
        return number(min, Integer.MAX_VALUE);
    }

    public static ConfigType<Double> decimal() {
        return ofText("a number", Double::parseDouble).as(Kind.DOUBLE);
    }

    /** A size in bytes, with an optional KiB, MiB or GiB suffix. */
    public static ConfigType<Integer> bytes(int min, int max) {
        return number(min, max).describedAs(min + " to " + max + " bytes").inBytes();
    }

    /** Like {@link #bytes}, from 0 and without an upper limit. */
    public static ConfigType<Long> largeBytes() {
        return atLeast(0).describedAs("bytes").inBytes();
    }

    public static ConfigType<String> text(int maxLength) {
        return ofText("up to " + maxLength + " characters", text -> {
            if (text.length() > maxLength || text.chars().anyMatch(Character::isISOControl)) {
                throw new IllegalArgumentException(
                        "the value must have at most " + maxLength + " characters, all printable");
            }
            return text;
        });
    }

    public static ConfigType<Boolean> flag() {
        return ofText("true or false", text -> switch (text.toLowerCase(Locale.ROOT)) {
                    case "true" -> true;
                    case "false" -> false;
                    default -> throw new IllegalArgumentException("'" + text + "' is neither true nor false");
                })
                .as(Kind.BOOLEAN);
    }

    public static ConfigType<Endpoint> endpoint() {
        return ofText("host:port", Endpoint::parse);
    }

    /** Also accepts the empty string. */
    public static <T> ConfigType<Optional<T>> optional(ConfigType<T> type) {
        return ofText(
                type.range() + ", or empty",
                text -> text.isEmpty()
                        ? Optional.empty()
                        : Optional.of(type.parser().apply(text)));
    }

    /** A comma-separated list without duplicates. */
    public static <T> ConfigType<List<T>> list(ConfigType<T> type) {
        return ofText(type.range() + ", separated by commas", text -> {
                    List<T> values = new ArrayList<>();
                    for (String part : text.isEmpty() ? new String[0] : text.split(",", -1)) {
                        T value = type.parser().apply(part.strip());
                        if (values.contains(value)) {
                            throw new IllegalArgumentException("'" + part.strip() + "' is listed twice");
                        }
                        values.add(value);
                    }
                    return List.copyOf(values);
                })
                .as(Kind.LIST);
    }

    /** One of the given lower-case words, in any case. */
    public static ConfigType<String> choice(List<String> words) {
        return ofText(String.join(" or ", words), text -> {
            String word = text.toLowerCase(Locale.ROOT);
            if (!words.contains(word)) {
                throw new IllegalArgumentException("'" + text + "' is not supported");
            }
            return word;
        });
    }

    /** One of the given words, in the given case. */
    public static ConfigType<String> oneOf(String... words) {
        return ofText("", text -> text).where(String.join(" or ", words), List.of(words)::contains);
    }

    /** One of the names of an enum, in lower case. */
    public static <E extends Enum<E>> ConfigType<E> choice(Class<E> type) {
        List<String> names = new ArrayList<>();
        for (E constant : type.getEnumConstants()) {
            names.add(nameOf(constant));
        }
        return ofText(String.join(" or ", names), text -> {
            for (E constant : type.getEnumConstants()) {
                if (nameOf(constant).equals(text)) {
                    return constant;
                }
            }
            throw new IllegalArgumentException("'" + text + "' is not " + String.join(" or ", names));
        });
    }

    /** Returns this type, reported as another kind. */
    public ConfigType<T> as(Kind newKind) {
        return new ConfigType<>(newKind, range, parser);
    }

    /** Returns this type with another description of the valid values. */
    public ConfigType<T> describedAs(String newRange) {
        return new ConfigType<>(kind, newRange, parser);
    }

    /** Returns a type that accepts only the values that also meet the condition, which {@code newRange} describes. */
    public ConfigType<T> where(String newRange, Predicate<T> condition) {
        return new ConfigType<>(kind, newRange, text -> {
            T value = parser.apply(text);
            if (!condition.test(value)) {
                throw new IllegalArgumentException("'" + text + "' is invalid");
            }
            return value;
        });
    }

    /** Returns a type of whole numbers that also accepts a KiB, MiB or GiB suffix. */
    public ConfigType<T> inBytes() {
        return ofText(
                        range + ", also as KiB, MiB or GiB",
                        text -> parser.apply(text.endsWith("iB") ? Long.toString(parseBytes(text)) : text))
                .as(kind);
    }

    /** Returns the text by which a value is stored and described, with sizes in bytes, or empty if it is invalid. */
    public Optional<String> canonical(String text) {
        if (text.length() > MAX_CHARS) {
            return Optional.empty();
        }
        try {
            T value = parser.apply(text);
            boolean isScalar = value instanceof Number || value instanceof Boolean || value instanceof String;
            return Optional.of(isScalar ? String.valueOf(value) : text.strip());
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    /** Splits a comma-separated list, and removes its repeats. */
    public static List<String> elements(String list) {
        return list.isBlank()
                ? List.of()
                : Stream.of(list.split(",", -1)).map(String::strip).distinct().toList();
    }

    private static String nameOf(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT);
    }

    private static long checkRange(long value, long min, long max) {
        if (value < min || value > max) {
            throw new IllegalArgumentException(value + " is not in " + min + " to " + max);
        }
        return value;
    }

    private static long parseLong(String text) {
        try {
            return Long.parseLong(text);
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException("'" + text + "' is not a whole number", e);
        }
    }

    /**
     * Parses a number of bytes, optionally followed by KiB, MiB or GiB.
     *
     * @throws IllegalArgumentException if the text is malformed or negative
     */
    public static long parseBytes(String text) {
        int shift = 0;
        if (text.endsWith("KiB")) {
            shift = 10;
        } else if (text.endsWith("MiB")) {
            shift = 20;
        } else if (text.endsWith("GiB")) {
            shift = 30;
        }
        String digits = shift == 0 ? text : text.substring(0, text.length() - 3).strip();
        long value = parseLong(digits);
        if (value < 0 || value > Long.MAX_VALUE >> shift) {
            throw new IllegalArgumentException("'" + text + "' is not a size");
        }
        return value << shift;
    }
}
