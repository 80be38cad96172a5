package dev.balsa.console;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonParseException;
import com.google.gson.Strictness;
import com.google.gson.TypeAdapter;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonWriter;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.TopicName;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;

/** The console's JSON encoding. Null fields are omitted, and byte arrays are Base64 strings. */
final class Json {
    private static final Gson GSON = new GsonBuilder()
            .setStrictness(Strictness.STRICT)
            .registerTypeAdapter(byte[].class, new Base64Adapter().nullSafe())
            .create();

    private Json() {}

    static byte[] encode(Object value) {
        return GSON.toJson(value).getBytes(StandardCharsets.UTF_8);
    }

    /** Fields that the text lacks are null or 0. */
    static <T> T decode(String text, Class<T> type) throws FailureException {
        try {
            T value = GSON.fromJson(text, type);
            if (value == null) {
                throw Query.invalid("the body is empty; send a JSON object");
            }
            return value;
        } catch (JsonParseException | IllegalArgumentException e) {
            throw Query.invalid(
                    "the body is not what this route expects: " + TopicName.quoted(String.valueOf(e.getMessage())));
        }
    }

    private static final class Base64Adapter extends TypeAdapter<byte[]> {
        @Override
        public void write(JsonWriter out, byte[] bytes) throws IOException {
            // Base64 needs no escaping.
            out.jsonValue('"' + Base64.getEncoder().encodeToString(bytes) + '"');
        }

        @Override
        public byte[] read(JsonReader in) throws IOException {
            return Base64.getDecoder().decode(in.nextString());
        }
    }
}
