package dev.balsa.testkit.json;

import com.google.gson.Gson;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The fields of one control request. A null field counts as absent. Every getter throws {@link ControlException} with
 * the field's name if its value is unusable.
 */
public final class Arguments {
    private static final long MAX_TIMEOUT_MS = 3_600_000;
    private static final int MAX_QUOTED_CHARS = 80;

    private final JsonObject fields;

    public Arguments(JsonObject fields) {
        this.fields = fields.deepCopy();
        this.fields.entrySet().removeIf(field -> field.getValue().isJsonNull());
    }

    /** @param pairs names and values in turn */
    public static Arguments of(Object... pairs) {
        JsonObject fields = new JsonObject();
        Gson gson = new Gson();
        for (int i = 0; i < pairs.length; i += 2) {
            fields.add((String) pairs[i], gson.toJsonTree(pairs[i + 1]));
        }
        return new Arguments(fields);
    }

    /** Returns the arguments in an element of a list, or in a field. */
    public static Arguments in(String name, JsonElement element) {
        if (!element.isJsonObject()) {
            throw wrong(name, element, "an object");
        }
        return new Arguments(element.getAsJsonObject());
    }

    /** Rejects all other fields, since a misspelt filter would silently match too much. */
    public Arguments only(String... names) {
        for (String name : fields.keySet()) {
            if (!List.of(names).contains(name)) {
                throw ControlException.invalid("unknown field " + quoted(name) + "; "
                        + (names.length == 0 ? "this request has none" : "use " + String.join(", ", names)));
            }
        }
        return this;
    }

    public boolean has(String name) {
        return fields.has(name);
    }

    /** Returns a required text that is not empty. */
    public String text(String name) {
        if (!has(name)) {
            throw ControlException.invalid("the field \"" + name + "\" is missing; add it");
        }
        JsonElement value = fields.get(name);
        if (!(value instanceof JsonPrimitive text)
                || !text.isString()
                || text.getAsString().isEmpty()) {
            throw wrong(name, value, "a string that is not empty");
        }
        return text.getAsString();
    }

    /** Returns an optional text, or an empty one. */
    public String textOrEmpty(String name) {
        return has(name) ? text(name) : "";
    }

    /** Returns a field as it was sent, or null. */
    public @Nullable JsonElement raw(String name) {
        return fields.get(name);
    }

    /** Returns a required whole number. Digits in a string count too, since a URL has nothing else. */
    public int number(String name, long min, long max) {
        if (!has(name)) {
            throw ControlException.invalid("the field \"" + name + "\" is missing; add it");
        }
        JsonElement value = fields.get(name);
        String digits = value.isJsonPrimitive() ? value.getAsString().replaceFirst("\\.0$", "") : "";
        if (!digits.matches("-?\\d{1,10}") || Long.parseLong(digits) < min || Long.parseLong(digits) > max) {
            throw wrong(name, value, "a whole number from " + min + " to " + max);
        }
        return Integer.parseInt(digits);
    }

    public int number(String name, long min, long max, int otherwise) {
        return has(name) ? number(name, min, max) : otherwise;
    }

    public boolean flag(String name, boolean otherwise) {
        if (!has(name)) {
            return otherwise;
        }
        JsonElement value = fields.get(name);
        if (!value.isJsonPrimitive() || !value.getAsString().matches("true|false")) {
            throw wrong(name, value, "true or false");
        }
        return value.getAsBoolean();
    }

    /** Returns the constant whose name, in lower case, is the value of a required field. */
    public <E extends Enum<E>> E choice(String name, Class<E> type) {
        List<String> names =
                Stream.of(type.getEnumConstants()).map(Arguments::nameOf).toList();
        if (!has(name)) {
            throw ControlException.invalid(
                    "the field \"" + name + "\" is missing; use one of " + String.join(", ", names));
        }
        int index = names.indexOf(text(name));
        if (index < 0) {
            throw wrong(name, fields.get(name), "one of " + String.join(", ", names));
        }
        return type.getEnumConstants()[index];
    }

    /** Returns the elements of an optional list. */
    public List<JsonElement> list(String name) {
        if (has(name) && !fields.get(name).isJsonArray()) {
            throw wrong(name, fields.get(name), "a list");
        }
        return has(name) ? fields.getAsJsonArray(name).asList() : List.of();
    }

    /** Returns an optional list of strings or numbers as text. */
    public List<String> texts(String name) {
        return list(name).stream().map(element -> scalar(name, element)).toList();
    }

    /** Returns an optional object of strings, numbers or booleans as text. */
    public Map<String, String> map(String name) {
        Map<String, String> texts = new TreeMap<>();
        if (has(name)) {
            in(name, fields.get(name)).fields.asMap().forEach((key, value) -> texts.put(key, scalar(name, value)));
        }
        return texts;
    }

    /** Returns the optional field {@code timeout_ms}. */
    public Duration timeout(Duration otherwise) {
        return Duration.ofMillis(number("timeout_ms", 0, MAX_TIMEOUT_MS, Math.toIntExact(otherwise.toMillis())));
    }

    /** Returns the text of a string, number or boolean within the named field. */
    public static String scalar(String name, JsonElement element) {
        if (!element.isJsonPrimitive()) {
            throw ControlException.invalid(
                    "\"" + name + "\" contains " + shortened(element.toString()) + "; use strings");
        }
        return element.getAsString();
    }

    /** Returns the name that a constant has in JSON. */
    public static String nameOf(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT);
    }

    /** Quotes untrusted text for a message, shortened and without control characters. */
    public static String quoted(String text) {
        return new JsonPrimitive(shortened(text)).toString();
    }

    private static String shortened(String text) {
        return text.length() <= MAX_QUOTED_CHARS ? text : text.substring(0, MAX_QUOTED_CHARS) + "...";
    }

    private static ControlException wrong(String name, JsonElement value, String expected) {
        return ControlException.invalid("\"" + name + "\" is " + shortened(value.toString()) + "; use " + expected);
    }
}
