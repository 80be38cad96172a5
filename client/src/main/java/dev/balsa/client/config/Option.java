package dev.balsa.client.config;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The definition of a configuration option.
 *
 * @param defaultValue in text form; null if there is none
 * @param doc the description, including the unit
 */
public record Option(String name, Type type, @Nullable String defaultValue, boolean required, String doc) {
    /** The type and valid values of an option. */
    public sealed interface Type {
        /** A string; {@code nonEmpty} rejects the empty string. */
        record Text(boolean nonEmpty) implements Type {}

        /** An integer from {@code min} to {@code max}, inclusive. */
        record Range(long min, long max) implements Type {}

        /** {@code true} or {@code false}. */
        record Flag() implements Type {}

        /** One of a fixed set of values, case-insensitive. */
        record Choice(List<String> words) implements Type {}

        /** A non-empty, comma-separated list. */
        record TextList() implements Type {}

        /** A class name or an instance. */
        record Instance(Class<?> of) implements Type {}
    }

    /** A string option that defaults to empty. */
    public static Option label(String name, String doc) {
        return new Option(name, new Type.Text(false), "", false, doc);
    }

    /** A non-empty string option without a default. */
    public static Option text(String name, String doc) {
        return new Option(name, new Type.Text(true), null, false, doc);
    }

    public static Option range(String name, long defaultValue, long min, long max, String doc) {
        return new Option(name, new Type.Range(min, max), Long.toString(defaultValue), false, doc);
    }

    /** An {@code int} option with a lower bound. */
    public static Option count(String name, int defaultValue, int min, String doc) {
        return range(name, defaultValue, min, Integer.MAX_VALUE, doc);
    }

    public static Option flag(String name, boolean defaultValue, String doc) {
        return new Option(name, new Type.Flag(), Boolean.toString(defaultValue), false, doc);
    }

    public static Option choice(String name, String defaultValue, List<String> words, String doc) {
        return new Option(name, new Type.Choice(words), defaultValue, false, doc);
    }

    public static Option requiredList(String name, String doc) {
        return new Option(name, new Type.TextList(), null, true, doc);
    }

    public static Option instance(String name, Class<?> of, String doc) {
        return new Option(name, new Type.Instance(of), null, false, doc);
    }
}
