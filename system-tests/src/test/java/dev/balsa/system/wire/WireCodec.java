package dev.balsa.system.wire;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonNull;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.types.BoundField;
import org.apache.kafka.common.protocol.types.Schema;
import org.apache.kafka.common.protocol.types.Struct;
import org.apache.kafka.common.protocol.types.Type;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;

/**
 * Converts between JSON and the schemas of Kafka's protocol. Bytes are in hexadecimal, errors are names, and fetched
 * records are offsets.
 */
final class WireCodec {
    static final String ERROR = "error_code";
    private static final String TAGS = "_tagged_fields";

    private WireCodec() {}

    /** Skips the fields that the schema lacks. */
    static Object encode(Type type, JsonElement value) {
        if (value.isJsonNull()) {
            return null;
        }
        if (type instanceof Schema schema) {
            Struct struct = new Struct(schema);
            for (BoundField field : schema.fields()) {
                String name = field.def.name;
                JsonElement child = value.getAsJsonObject().get(name.replace("v3_and_below_", ""));
                struct.set(
                        field,
                        name.equals(TAGS)
                                ? new TreeMap<>()
                                : encode(field.def.type, Objects.requireNonNull(child, name)));
            }
            return struct;
        }
        if (type.isArray()) {
            return value.getAsJsonArray().asList().stream()
                    .map(element -> encode(type.arrayElementType().orElseThrow(), element))
                    .toArray();
        }
        return switch (type.toString().replaceAll("COMPACT_|NULLABLE_", "")) {
            case "BOOLEAN" -> value.getAsBoolean();
            case "INT8" -> value.getAsByte();
            case "INT16" -> value.getAsShort();
            case "INT32" -> value.getAsInt();
            case "INT64" -> value.getAsLong();
            case "FLOAT64" -> value.getAsDouble();
            case "STRING" -> value.getAsString();
            case "UUID" -> Uuid.fromString(value.getAsString());
            case "BYTES" -> ByteBuffer.wrap(HexFormat.of().parseHex(value.getAsString()));
            case "RECORDS" -> batch(value.getAsJsonObject());
            default -> throw new IllegalArgumentException("cannot encode " + type);
        };
    }

    /** One record, which is transactional if it has a producer. */
    private static MemoryRecords batch(JsonObject batch) {
        var record = new SimpleRecord(batch.get("timestamp").getAsLong(), new byte[1], new byte[1]);
        return batch.has("producer_id")
                ? MemoryRecords.withTransactionalRecords(
                        Compression.NONE,
                        batch.get("producer_id").getAsLong(),
                        batch.get("producer_epoch").getAsShort(),
                        batch.get("sequence").getAsInt(),
                        record)
                : MemoryRecords.withRecords(Compression.NONE, record);
    }

    static JsonElement decode(Object value) {
        return switch (value) {
            case null -> JsonNull.INSTANCE;
            case Struct struct -> decodeFields(struct);
            case Object[] elements ->
                Arrays.stream(elements)
                        .map(WireCodec::decode)
                        .collect(JsonArray::new, JsonArray::add, JsonArray::addAll);
            case ByteBuffer bytes -> new JsonPrimitive(HexFormat.of().formatHex(Utils.toArray(bytes)));
            case MemoryRecords records ->
                decode(Utils.toList(records.records()).stream()
                        .map(record -> record.offset())
                        .toArray());
            case Number number -> new JsonPrimitive(number);
            default -> new JsonPrimitive(value.toString());
        };
    }

    private static JsonObject decodeFields(Struct struct) {
        JsonObject object = new JsonObject();
        for (BoundField field : struct.schema().fields()) {
            Object value = struct.get(field);
            if (value instanceof Map<?, ?> tags) {
                tags.forEach((tag, content) -> object.add("tag_" + tag, decode(content)));
            } else if (field.def.name.endsWith(ERROR) && !field.def.name.startsWith("acknowledge")) {
                object.addProperty(ERROR, Errors.forCode((Short) value).name());
            } else {
                object.add(field.def.name, decode(value));
            }
        }
        return object;
    }
}
