package dev.balsa.kafka;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.common.protocol.types.BoundField;
import org.apache.kafka.common.protocol.types.Schema;
import org.apache.kafka.common.protocol.types.Struct;
import org.apache.kafka.common.protocol.types.TaggedFields;
import org.apache.kafka.common.protocol.types.Type;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.RequestHeader;

/** Generates well-formed requests from Kafka's schemas, with values that are often valid and often extreme. */
final class RandomRequests {
    private final Random random;
    private final String topic;
    private final Uuid topicId;

    RandomRequests(Random random, String topic, Uuid topicId) {
        this.random = random;
        this.topic = topic;
        this.topicId = topicId;
    }

    /** Returns a frame with correlation id 7. */
    byte[] frame(ApiKeys key, short version) {
        var header = new RequestHeader(key, version, "fuzzer", 7);
        Struct body = struct(key.messageType.requestSchemas()[version]);
        var cache = new ObjectSerializationCache();
        int sizeBytes = header.data().size(cache, header.headerVersion()) + body.sizeOf();
        ByteBuffer frame = ByteBuffer.allocate(Integer.BYTES + sizeBytes).putInt(sizeBytes);
        header.data().write(new ByteBufferAccessor(frame), cache, header.headerVersion());
        body.writeTo(frame);
        return frame.array();
    }

    /** Returns a copy with changed bytes or another length. The length prefix stays correct. */
    byte[] mutate(byte[] frame) {
        byte[] mutated = Arrays.copyOf(frame, random.nextInt(4) == 0 ? 5 + random.nextInt(frame.length) : frame.length);
        for (int changes = 1 + random.nextInt(3); changes > 0; changes--) {
            mutated[4 + random.nextInt(mutated.length - 4)] =
                    (byte) (int) pick(0, 1, 0x7f, 0x80, 0xff, random.nextInt());
        }
        ByteBuffer.wrap(mutated).putInt(mutated.length - Integer.BYTES);
        return mutated;
    }

    private Struct struct(Schema schema) {
        Struct struct = new Struct(schema);
        for (BoundField field : schema.fields()) {
            struct.set(field, value(field.def.name, field.def.type));
        }
        return struct;
    }

    private Object value(String name, Type type) {
        if (type instanceof TaggedFields) {
            return new TreeMap<Integer, Object>();
        }
        if (type.isNullable() && random.nextInt(4) == 0) {
            return null;
        }
        if (type instanceof Schema nested) {
            return struct(nested);
        }
        if (type.isArray()) {
            return Stream.generate(() -> value(name, type.arrayElementType().orElseThrow()))
                    .limit(pick(0, 1, 1, 1, 2))
                    .toArray();
        }
        if (name.equals("entity_type")) {
            return pick("user", "client-id", "ip", "other");
        }
        if (name.equals("key") && random.nextInt(4) == 0) {
            // A default byte rate would throttle the other tests.
            return pick("request_percentage", "connection_creation_rate");
        }
        return switch (((Type.DocumentedType) type).typeName().replaceAll("COMPACT_|NULLABLE_", "")) {
            case "BOOLEAN" -> random.nextBoolean();
            case "INT8" -> (byte) (int) pick(0, 1, 2, 2, 3, 4, -1);
            // A request with acks=0 has no response, and one with a long timeout may take that long.
            case "INT16" ->
                (short) (int) (name.equals("acks") ? pick(1, -1, -1, 2) : pick(0, 1, -1, (int) Short.MAX_VALUE));
            case "INT32" ->
                name.endsWith("_ms") ? pick(0, -1, 20) : pick(0, 0, 0, 1, -1, Integer.MAX_VALUE, Integer.MIN_VALUE);
            case "UINT16" -> pick(0, 9093, 65_535);
            case "INT64" -> pick(0L, 0L, 1L, -1L, -2L, -3L, Long.MAX_VALUE, Long.MIN_VALUE);
            case "FLOAT64" -> pick(1.0, 0.5, 0.0, -1.0, Double.NaN, Double.MAX_VALUE);
            case "UUID" -> pick(topicId, topicId, Uuid.ZERO_UUID, Uuid.ONE_UUID);
            case "STRING" ->
                pick(
                        topic,
                        topic,
                        topic,
                        "other",
                        "",
                        "__groups",
                        "retention.ms",
                        "User:a",
                        "*",
                        "\n\u00e9",
                        "x".repeat(300));
            case "BYTES" -> ByteBuffer.wrap(new byte[random.nextInt(8)]);
            case "RECORDS" ->
                pick(MemoryRecords.EMPTY, MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(new byte[10])));
            default -> throw new IllegalArgumentException("cannot generate " + type);
        };
    }

    @SafeVarargs
    private <T> T pick(T... choices) {
        return choices[random.nextInt(choices.length)];
    }
}
