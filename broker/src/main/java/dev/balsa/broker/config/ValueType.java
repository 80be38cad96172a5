package dev.balsa.broker.config;

import dev.balsa.common.config.ConfigType;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The valid values of an option that is stored as text.
 *
 * @param range describes the valid values
 * @param parser returns the text by which Kafka describes a value, or throws {@link IllegalArgumentException}
 */
public record ValueType(Kind kind, String range, UnaryOperator<String> parser) {
    /** The longest string of Kafka's protocol. */
    private static final int MAX_CHARS = Short.MAX_VALUE;

    static final ValueType BOOLEAN = of(Kind.BOOLEAN, ConfigType.flag());

    static final ValueType TEXT = of(Kind.STRING, ConfigType.text(255));

    static final ValueType RATIO = new ValueType(Kind.DOUBLE, "0 to 1", text -> {
        double ratio = Double.parseDouble(text);
        return require(ratio >= 0 && ratio <= 1, Double.toString(ratio));
    });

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

    /** Accepts every value of a kind. */
    static ValueType of(Kind kind) {
        return switch (kind) {
            case BOOLEAN -> BOOLEAN;
            case INT -> number(Integer.MIN_VALUE, Integer.MAX_VALUE);
            case SHORT -> of(kind, ConfigType.number(Short.MIN_VALUE, Short.MAX_VALUE));
            case LONG -> number(Long.MIN_VALUE, Long.MAX_VALUE);
            case DOUBLE -> new ValueType(kind, "a number", text -> Double.toString(Double.parseDouble(text)));
            case STRING, LIST, CLASS, PASSWORD -> of(kind, ConfigType.text(1_024));
        };
    }

    private static ValueType of(Kind kind, ConfigType<?> type) {
        return new ValueType(
                kind, type.range(), text -> String.valueOf(type.parser().apply(text)));
    }

    static ValueType atLeast(long min) {
        return number(min, Long.MAX_VALUE);
    }

    static ValueType intAtLeast(int min) {
        return number(min, Integer.MAX_VALUE);
    }

    static ValueType number(long min, long max) {
        ValueType type = of(max > Integer.MAX_VALUE ? Kind.LONG : Kind.INT, ConfigType.longNumber(min, max));
        return max < Long.MAX_VALUE
                ? type
                : new ValueType(type.kind, min == Long.MIN_VALUE ? "any number" : "at least " + min, type.parser);
    }

    static ValueType choice(String... words) {
        return new ValueType(
                Kind.STRING,
                String.join(" or ", words),
                text -> require(List.of(words).contains(text), text));
    }

    static ValueType matching(Kind kind, String range, String regex) {
        Pattern pattern = Pattern.compile(regex);
        return new ValueType(kind, range, text -> {
            String value = kind == Kind.LIST ? String.join(",", elements(text)) : text;
            return require(pattern.matcher(value).matches(), value);
        });
    }

    /** Also accepts a number with a binary unit. */
    ValueType inBytes() {
        return new ValueType(
                kind,
                range + ", also as KiB, MiB or GiB",
                text -> parser.apply(text.endsWith("iB") ? Long.toString(ConfigType.parseBytes(text)) : text));
    }

    ValueType exceptZero() {
        return new ValueType(kind, range + ", but not 0", text -> {
            String value = parser.apply(text);
            return require(!value.equals("0"), value);
        });
    }

    /** Splits a comma-separated list, and removes its repeats. */
    public static List<String> elements(String list) {
        return list.isBlank()
                ? List.of()
                : Stream.of(list.split(",", -1)).map(String::strip).distinct().toList();
    }

    /** Returns the text to store and to describe, or empty if the value is invalid. */
    public Optional<String> canonical(String text) {
        try {
            return text.length() > MAX_CHARS ? Optional.empty() : Optional.of(parser.apply(text.strip()));
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    ConfigType<String> toConfigType() {
        return ConfigType.ofText(
                range,
                text -> canonical(text).orElseThrow(() -> new IllegalArgumentException("'" + text + "' is invalid")));
    }

    private static String require(boolean isValid, String text) {
        if (!isValid) {
            throw new IllegalArgumentException(text);
        }
        return text;
    }
}
