package dev.balsa.junit;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** An immutable JSON object. A field that is null counts as absent, as in the control API. */
final class Json {
    static final Json EMPTY = new Json(Map.of());

    private final Map<String, Object> fields;

    private Json(Map<String, Object> fields) {
        this.fields = fields;
    }

    static Json of(String name, @Nullable Object value) {
        return EMPTY.with(name, value);
    }

    /** @throws IllegalArgumentException if the text is not one JSON object */
    static Json parse(String text) {
        return new Parser(text).document();
    }

    /** @param value a string, number, boolean or {@code Json}, or a collection or map of those */
    Json with(String name, @Nullable Object value) {
        return value == null ? this : with(new Json(Map.of(name, value)));
    }

    Json with(Json other) {
        Map<String, Object> all = new LinkedHashMap<>(fields);
        all.putAll(other.fields);
        return new Json(all);
    }

    Map<String, Object> fields() {
        return Collections.unmodifiableMap(fields);
    }

    String text(String name) {
        return get(name, String.class);
    }

    @Nullable
    String textOrNull(String name) {
        return fields.containsKey(name) ? text(name) : null;
    }

    long number(String name) {
        return get(name, Number.class).longValue();
    }

    int integer(String name) {
        return Math.toIntExact(number(name));
    }

    boolean flag(String name) {
        return get(name, Boolean.class);
    }

    <T> List<T> list(String name, Class<T> elementType) {
        List<?> elements = get(name, List.class);
        return elements.stream().map(elementType::cast).toList();
    }

    /** Returns an object whose values are all text. */
    Map<String, String> texts(String name) {
        Json object = get(name, Json.class);
        return object.fields.keySet().stream().collect(Collectors.toUnmodifiableMap(key -> key, object::text));
    }

    private <T> T get(String name, Class<T> type) {
        Object value = fields.get(name);
        if (value == null || !type.isInstance(value)) {
            throw new IllegalArgumentException("\"" + name + "\" is not a " + type.getSimpleName() + " in " + this);
        }
        return type.cast(value);
    }

    @Override
    public String toString() {
        return encode(fields);
    }

    private static String encode(Object value) {
        if (value instanceof Map<?, ?> map) {
            return map.entrySet().stream()
                    .map(field -> quote(String.valueOf(field.getKey())) + ":" + encode(field.getValue()))
                    .collect(Collectors.joining(",", "{", "}"));
        }
        if (value instanceof Collection<?> elements) {
            return elements.stream().map(Json::encode).collect(Collectors.joining(",", "[", "]"));
        }
        return value instanceof String text ? quote(text) : String.valueOf(value);
    }

    private static String quote(String text) {
        StringBuilder quoted = new StringBuilder("\"");
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (c == '"' || c == '\\') {
                quoted.append('\\').append(c);
            } else if (c < ' ') {
                quoted.append(String.format("\\u%04x", (int) c));
            } else {
                quoted.append(c);
            }
        }
        return quoted.append('"').toString();
    }

    private static final class Parser {
        private static final Pattern LITERAL = Pattern.compile("true|false|null|-?\\d+([.eE][-+.eE\\d]+)?");
        private static final String ESCAPES = "\"\\/bfnrt";
        private static final String ESCAPED = "\"\\/\b\f\n\r\t";
        private static final int HEX_DIGITS = 4;

        private final String text;
        private int position;

        Parser(String text) {
            this.text = text;
        }

        Json document() {
            expect('{');
            Json object = object();
            skipSpace();
            if (position < text.length()) {
                throw malformed();
            }
            return object;
        }

        private @Nullable Object value() {
            if (accept('{')) {
                return object();
            }
            if (accept('[')) {
                return array();
            }
            return accept('"') ? string() : literal();
        }

        private Json object() {
            Map<String, Object> fields = new HashMap<>();
            elements('}', () -> {
                expect('"');
                String name = string();
                expect(':');
                Object value = value();
                if (value != null) {
                    fields.put(name, value);
                }
            });
            return new Json(fields);
        }

        private List<@Nullable Object> array() {
            List<@Nullable Object> values = new ArrayList<>();
            elements(']', () -> values.add(value()));
            return values;
        }

        private void elements(char end, Runnable readElement) {
            if (!accept(end)) {
                do {
                    readElement.run();
                } while (accept(','));
                expect(end);
            }
        }

        private String string() {
            StringBuilder result = new StringBuilder();
            for (char c = next(); c != '"'; c = next()) {
                result.append(c == '\\' ? escape() : c);
            }
            return result.toString();
        }

        private char escape() {
            char c = next();
            if (c == 'u' && position + HEX_DIGITS <= text.length()) {
                position += HEX_DIGITS;
                return (char) Integer.parseInt(text, position - HEX_DIGITS, position, 16);
            }
            int index = ESCAPES.indexOf(c);
            if (index < 0) {
                throw malformed();
            }
            return ESCAPED.charAt(index);
        }

        private @Nullable Object literal() {
            Matcher literal = LITERAL.matcher(text).region(position, text.length());
            if (!literal.lookingAt()) {
                throw malformed();
            }
            position = literal.end();
            if (literal.group(1) != null) {
                return Double.valueOf(literal.group());
            }
            return switch (literal.group()) {
                case "null" -> null;
                case "true", "false" -> Boolean.valueOf(literal.group());
                default -> Long.valueOf(literal.group());
            };
        }

        private char next() {
            if (position == text.length()) {
                throw malformed();
            }
            return text.charAt(position++);
        }

        private void expect(char c) {
            if (!accept(c)) {
                throw malformed();
            }
        }

        private boolean accept(char c) {
            skipSpace();
            boolean isNext = position < text.length() && text.charAt(position) == c;
            if (isNext) {
                position++;
            }
            return isNext;
        }

        private void skipSpace() {
            while (position < text.length() && Character.isWhitespace(text.charAt(position))) {
                position++;
            }
        }

        private IllegalArgumentException malformed() {
            return new IllegalArgumentException("malformed JSON at character " + position);
        }
    }
}
