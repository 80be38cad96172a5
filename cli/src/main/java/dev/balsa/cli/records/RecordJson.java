package dev.balsa.cli.records;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;
import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import com.google.gson.stream.JsonWriter;
import dev.balsa.client.Header;
import dev.balsa.client.consumer.ConsumerRecord;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.Writer;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A record as one line of JSON. Bytes that are valid UTF-8 are a string in {@code key} or {@code value}; others are in
 * {@code key_base64} or {@code value_base64}.
 *
 * @param partition -1 if unknown, like the offset and the timestamp
 * @param timestamp milliseconds since the epoch
 */
public record RecordJson(
        String topic,
        int partition,
        long offset,
        long timestamp,
        byte @Nullable [] key,
        byte @Nullable [] value,
        List<Header> headers) {
    private static final String BASE64 = "_base64";
    private static final List<String> FIELDS = List.of(
            "topic", "partition", "offset", "timestamp", "key", "key_base64", "value", "value_base64", "headers");
    private static final List<String> HEADER_FIELDS = List.of("key", "value", "value_base64");

    static RecordJson of(ConsumerRecord<byte[], byte[]> record) {
        return new RecordJson(
                record.topic(),
                record.partition(),
                record.offset(),
                record.timestamp(),
                record.key(),
                record.value(),
                record.headers().toList());
    }

    /** Writes the line and its terminator, without flushing. */
    public void write(Writer out) throws IOException {
        JsonWriter json = new JsonWriter(out).beginObject();
        json.name("topic").value(topic);
        json.name("partition").value(partition);
        json.name("offset").value(offset);
        json.name("timestamp").value(timestamp);
        writeBytes(json, "key", key);
        writeBytes(json, "value", value);
        json.name("headers").beginArray();
        for (Header header : headers) {
            json.beginObject().name("key").value(header.key());
            writeBytes(json, "value", header.value());
            json.endObject();
        }
        json.endArray().endObject();
        out.write('\n');
    }

    private static void writeBytes(JsonWriter json, String name, byte @Nullable [] bytes) throws IOException {
        String text = bytes == null ? null : decode(bytes);
        if (bytes != null && text == null) {
            json.name(name + BASE64).value(Base64.getEncoder().encodeToString(bytes));
        } else {
            json.name(name).value(text);
        }
    }

    /** Returns null unless the bytes are valid UTF-8. */
    private static @Nullable String decode(byte[] bytes) {
        try {
            return StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(bytes))
                    .toString();
        } catch (CharacterCodingException e) {
            return null;
        }
    }

    /**
     * Ignores the topic and the offset. A key or value that is neither a string nor null becomes its JSON text.
     *
     * @throws IllegalArgumentException with the problem
     */
    public static RecordJson parse(byte[] line) {
        JsonObject record = object(document(line), FIELDS);
        List<Header> headers = new ArrayList<>();
        if (record.has("headers")) {
            require(record.get("headers").isJsonArray(), "headers is not an array");
            for (JsonElement element : record.getAsJsonArray("headers")) {
                JsonObject header = object(element, HEADER_FIELDS);
                require(isString(header.get("key")), "the key of a header is not a string");
                headers.add(new Header(header.get("key").getAsString(), bytes(header, "value")));
            }
        }
        return new RecordJson(
                "",
                (int) number(record, "partition", Integer.MAX_VALUE),
                -1,
                number(record, "timestamp", Long.MAX_VALUE),
                bytes(record, "key"),
                bytes(record, "value"),
                headers);
    }

    private static JsonElement document(byte[] line) {
        try (JsonReader in = new JsonReader(
                new InputStreamReader(new ByteArrayInputStream(line), StandardCharsets.UTF_8.newDecoder()))) {
            in.setStrictness(Strictness.STRICT);
            JsonElement document = JsonParser.parseReader(in);
            require(in.peek() == JsonToken.END_DOCUMENT, "it has more than one JSON value");
            return document;
        } catch (IOException | JsonParseException e) {
            throw new IllegalArgumentException("it is not valid JSON in UTF-8", e);
        }
    }

    private static JsonObject object(JsonElement element, List<String> fields) {
        require(element.isJsonObject(), "a record or header must be a JSON object");
        JsonObject object = element.getAsJsonObject();
        object.keySet().forEach(name -> require(fields.contains(name), "the field '" + name + "' is unknown"));
        // An omission must not become a tombstone.
        require(object.has("value") || object.has("value" + BASE64), "value is missing");
        return object;
    }

    private static byte @Nullable [] bytes(JsonObject object, String name) {
        JsonElement plain = object.get(name);
        JsonElement encoded = object.get(name + BASE64);
        if (encoded != null) {
            require(plain == null && isString(encoded), name + BASE64 + " must be a string, and excludes " + name);
            return Base64.getDecoder().decode(encoded.getAsString());
        }
        if (plain == null || plain.isJsonNull()) {
            return null;
        }
        String text = isString(plain) ? plain.getAsString() : plain.toString();
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private static long number(JsonObject object, String name, long max) {
        JsonElement element = object.get(name);
        if (element == null || element.isJsonNull()) {
            return -1;
        }
        try {
            long number = Long.parseLong(element.toString());
            require(number >= -1 && number <= max, name + " is out of range");
            return number;
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException(name + " is not a whole number", e);
        }
    }

    private static boolean isString(@Nullable JsonElement element) {
        return element instanceof JsonPrimitive primitive && primitive.isString();
    }

    private static void require(boolean condition, String problem) {
        if (!condition) {
            throw new IllegalArgumentException(problem);
        }
    }
}
