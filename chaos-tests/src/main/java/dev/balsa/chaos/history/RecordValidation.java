package dev.balsa.chaos.history;

import com.google.gson.Gson;
import com.google.gson.JsonElement;
import com.google.gson.JsonNull;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.gson.TypeAdapter;
import com.google.gson.TypeAdapterFactory;
import com.google.gson.annotations.SerializedName;
import com.google.gson.reflect.TypeToken;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonWriter;
import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Adds the rules of the history format to Gson's record binding: required fields, {@linkplain IfAbsent defaults}, and
 * integers that are not negative. Gson alone would bind a missing field as zero or null. Violations throw
 * {@link InvalidField}.
 */
final class RecordValidation implements TypeAdapterFactory {
    /** A line is valid JSON, but a field is missing or out of range. */
    static final class InvalidField extends RuntimeException {
        InvalidField(String message) {
            super(message);
        }
    }

    private record Rule(
            String name, Class<?> type, @Nullable JsonElement ifAbsent, boolean omitsDefault) {
        static Rule of(Field field) {
            SerializedName renamed = field.getAnnotation(SerializedName.class);
            IfAbsent optional = field.getAnnotation(IfAbsent.class);
            return new Rule(
                    renamed == null ? field.getName() : renamed.value(),
                    field.getType(),
                    optional == null ? null : JsonParser.parseString(optional.value()),
                    optional != null && Set.of("-1", "null").contains(optional.value()));
        }

        void apply(Gson gson, JsonObject json) {
            JsonElement value = json.get(name);
            if (value == null && ifAbsent != null) {
                json.add(name, ifAbsent);
            } else if (value == null || (value.isJsonNull() && type != Long.class)) {
                throw new InvalidField("the field " + name + " is missing");
            } else if (type == long.class || type == int.class) {
                long number = integer(value);
                requireNotNegative(name, number);
                if (type == int.class && number > Integer.MAX_VALUE) {
                    throw new InvalidField("the field " + name + " is larger than " + Integer.MAX_VALUE);
                }
            } else if (type.isEnum() && gson.fromJson(value, type) == null) {
                throw new InvalidField(
                        name + " has to be one of " + gson.toJson(type.getEnumConstants()) + ", not " + value);
            } else if (type == List.class && value.getAsJsonArray().contains(JsonNull.INSTANCE)) {
                throw new InvalidField(name + " contains null");
            } else if (type == Map.class) {
                value.getAsJsonObject()
                        .asMap()
                        .values()
                        .forEach(offset -> requireNotNegative("an offset", integer(offset)));
            }
        }
    }

    /** Unlike {@link JsonElement#getAsLong}, fails on a fraction or an overflow. */
    static long integer(JsonElement value) {
        return value.getAsJsonPrimitive().getAsBigDecimal().longValueExact();
    }

    static void requireNotNegative(String name, long... numbers) {
        for (long number : numbers) {
            if (number < 0) {
                throw new InvalidField(name + " is negative: " + number);
            }
        }
    }

    @Override
    public <T> @Nullable TypeAdapter<T> create(Gson gson, TypeToken<T> type) {
        if (!type.getRawType().isRecord()) {
            return null;
        }
        TypeAdapter<T> binding = gson.getDelegateAdapter(this, type);
        TypeAdapter<JsonElement> trees = gson.getAdapter(JsonElement.class);
        List<Rule> rules = Arrays.stream(type.getRawType().getDeclaredFields())
                .filter(field -> !Modifier.isStatic(field.getModifiers()))
                .map(Rule::of)
                .toList();
        return new TypeAdapter<>() {
            @Override
            public void write(JsonWriter out, T value) throws IOException {
                JsonObject json = binding.toJsonTree(value).getAsJsonObject();
                for (Rule rule : rules) {
                    if (rule.omitsDefault() && json.get(rule.name()).equals(rule.ifAbsent())) {
                        json.remove(rule.name());
                    }
                }
                trees.write(out, json);
            }

            @Override
            public T read(JsonReader in) throws IOException {
                JsonObject json = trees.read(in).getAsJsonObject();
                rules.forEach(rule -> rule.apply(gson, json));
                return binding.fromJsonTree(json);
            }
        };
    }
}
