package dev.balsa.cli;

import com.google.gson.FieldNamingPolicy;
import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonElement;
import com.google.gson.JsonNull;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import com.google.gson.JsonSerializer;
import dev.balsa.client.TopicPartition;
import java.nio.file.Path;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * The JSON output of commands. A record becomes an object with keys in snake case, without its null and empty optional
 * components. A {@link TopicPartition} becomes a string such as {@code "logs-0"}.
 */
public final class Json {
    /** JSON has no NaN or infinity. */
    private static final JsonSerializer<Double> FINITE =
            (value, _, _) -> Double.isFinite(value) ? new JsonPrimitive(value) : JsonNull.INSTANCE;

    private static final Gson CAMEL_CASE = new GsonBuilder()
            .disableHtmlEscaping()
            .registerTypeAdapter(Double.class, FINITE)
            .registerTypeAdapter(double.class, FINITE)
            .registerTypeHierarchyAdapter(
                    Path.class, (JsonSerializer<Path>) (path, _, _) -> new JsonPrimitive(path.toString()))
            .registerTypeAdapter(TopicPartition.class, (JsonSerializer<TopicPartition>)
                    (partition, _, _) -> new JsonPrimitive(partition.toString()))
            .registerTypeAdapter(OptionalLong.class, (JsonSerializer<OptionalLong>)
                    (value, _, _) -> value.isPresent() ? new JsonPrimitive(value.getAsLong()) : JsonNull.INSTANCE)
            .create();
    private static final Gson SNAKE_CASE = CAMEL_CASE
            .newBuilder()
            .setFieldNamingPolicy(FieldNamingPolicy.LOWER_CASE_WITH_UNDERSCORES)
            .create();

    private record Fields(String topic, int partition) {}

    private Json() {}

    static String encode(Object value) {
        return SNAKE_CASE.toJson(value);
    }

    /** Keeps the names of record components as keys. */
    public static JsonElement camelCase(Object value) {
        return CAMEL_CASE.toJsonTree(value);
    }

    /** Returns an object of alternating keys and values, in this order. Null values are not printed. */
    public static JsonObject of(@Nullable Object... keysAndValues) {
        JsonObject object = new JsonObject();
        for (int i = 0; i < keysAndValues.length; i += 2) {
            object.add(String.valueOf(keysAndValues[i]), SNAKE_CASE.toJsonTree(keysAndValues[i + 1]));
        }
        return object;
    }

    /** Merges records or maps into one object. Of two members with the same key, the first is kept. */
    public static JsonObject object(Object... parts) {
        JsonObject object = new JsonObject();
        for (Object part : parts) {
            SNAKE_CASE.toJsonTree(part).getAsJsonObject().asMap().forEach(object.asMap()::putIfAbsent);
        }
        return object;
    }

    /** Returns a value with the keys {@code topic} and {@code partition}. */
    public static Object fields(TopicPartition partition) {
        return new Fields(partition.topic(), partition.partition());
    }
}
