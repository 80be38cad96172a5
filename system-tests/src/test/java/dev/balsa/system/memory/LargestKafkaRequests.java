package dev.balsa.system.memory;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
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
import org.jspecify.annotations.Nullable;

/**
 * Builds the largest requests of any Kafka API from its schema, so that every API that the broker advertises is
 * covered. They name the state that {@link BudgetFillers} creates, unless they would remove it.
 */
final class LargestKafkaRequests {
    private static final int MAX_ARRAY_LENGTH = 20_000;
    /** Enough to reveal a response that grows with each repetition. */
    private static final int MAX_REPETITIONS = 500;
    /** Below the broker's limit of 400,000 for the decoder's reads, of which a field takes up to two. */
    private static final int MAX_FIELDS = 130_000;

    private static final Set<ApiKeys> REMOVING = Set.of(
            ApiKeys.DELETE_TOPICS,
            ApiKeys.DELETE_GROUPS,
            ApiKeys.DELETE_RECORDS,
            ApiKeys.DELETE_ACLS,
            ApiKeys.OFFSET_DELETE,
            ApiKeys.DELETE_SHARE_GROUP_OFFSETS,
            ApiKeys.LEAVE_GROUP);

    enum Shape {
        /** Optional lists and filters are null, which selects everything. */
        ALL,
        /** The outer list names one thing many times. */
        REPEATED,
        /** The outer list names as many things as it can. */
        DISTINCT,
        /** The inner list is as long as it can be. */
        DEEP
    }

    private final ApiKeys key;
    private final Shape shape;
    private final Uuid topicId;
    private final Map<String, Map<String, Boolean>> matches = new HashMap<>();

    private LargestKafkaRequests(ApiKeys key, Shape shape, Uuid topicId) {
        this.key = key;
        this.shape = shape;
        this.topicId = REMOVING.contains(key) ? Uuid.ZERO_UUID : topicId;
    }

    /** Returns frames with their length prefix, without repeating one. */
    static List<byte[]> of(ApiKeys key, short version, Uuid wideTopicId) {
        List<byte[]> frames = new ArrayList<>();
        for (Shape shape : Shape.values()) {
            byte[] frame = new LargestKafkaRequests(key, shape, wideTopicId).frame(version);
            if (frames.stream().noneMatch(other -> Arrays.equals(other, frame))) {
                frames.add(frame);
            }
        }
        return frames;
    }

    /** Returns the frame that selects everything, which is small unless it has records. */
    static byte[] selectingAll(ApiKeys key, short version, Uuid wideTopicId) {
        return new LargestKafkaRequests(key, Shape.ALL, wideTopicId).frame(version);
    }

    private byte[] frame(short version) {
        Struct body = struct(key.messageType.requestSchemas()[version], 0, 0);
        var header = new RequestHeader(key, version, "largest", 1);
        var cache = new ObjectSerializationCache();
        int sizeBytes = header.data().size(cache, header.headerVersion()) + body.sizeOf();
        ByteBuffer frame = ByteBuffer.allocate(Integer.BYTES + sizeBytes).putInt(sizeBytes);
        header.data().write(new ByteBufferAccessor(frame), cache, header.headerVersion());
        body.writeTo(frame);
        return frame.array();
    }

    /** @param number of the element in the long list that contains the struct */
    private Struct struct(Schema schema, int depth, int number) {
        Struct struct = new Struct(schema);
        long lists = Arrays.stream(schema.fields())
                .filter(field -> field.def.type.isArray())
                .count();
        for (BoundField field : schema.fields()) {
            struct.set(field, value(field.def.name, field.def.type, depth, number, (int) lists));
        }
        return struct;
    }

    private int maxLength() {
        return shape == Shape.REPEATED ? MAX_REPETITIONS : MAX_ARRAY_LENGTH;
    }

    /** Remembers the result, since it is needed for millions of fields. */
    private boolean matches(String name, String regex) {
        return matches.computeIfAbsent(regex, _ -> new HashMap<>()).computeIfAbsent(name, _ -> name.matches(regex));
    }

    private static int fields(Type type) {
        if (type instanceof Schema schema) {
            return Arrays.stream(schema.fields())
                    .mapToInt(field -> fields(field.def.type))
                    .sum();
        }
        return 1 + type.arrayElementType().map(LargestKafkaRequests::fields).orElse(0);
    }

    private @Nullable Object value(String name, Type type, int depth, int number, int siblingLists) {
        if (type instanceof TaggedFields) {
            return new TreeMap<Integer, Object>();
        }
        if (type instanceof Schema nested) {
            return struct(nested, depth, number);
        }
        boolean isOptional = type.isNullable() && !name.equals("records") && !REMOVING.contains(key);
        if (!type.isArray()) {
            boolean isNull = isOptional
                    && (name.endsWith("_filter")
                            || matches(name, "transactional_id.*|.*instance_id|.*regex|server_assignor"));
            return isNull ? null : scalar(name, (Type.DocumentedType) type, number);
        }
        boolean isLong = shape == Shape.DEEP ? depth == 1 : shape != Shape.ALL && depth == 0;
        if (!isLong && isOptional) {
            return null;
        }
        Type element = type.arrayElementType().orElseThrow();
        int length = isLong
                ? Math.min(maxLength(), MAX_FIELDS / 2 / siblingLists / fields(element))
                : matches(name, ".*filters?|forgotten.*") && depth == 0 ? 0 : 1;
        return IntStream.range(0, length)
                .mapToObj(i -> value(name, element, depth + 1, isLong && shape != Shape.REPEATED ? i : number, 1))
                .toArray();
    }

    private Object scalar(String name, Type.DocumentedType type, int number) {
        return switch (type.typeName().replace("COMPACT_", "").replace("NULLABLE_", "")) {
            case "BOOLEAN" -> name.startsWith("include") || name.equals("validate_only");
            case "INT8" ->
                (byte) (name.equals("resource_type") ? 2 : matches(name, "isolation_level|key_type") ? 0 : 1);
            case "INT16" -> (short) (name.endsWith("epoch") ? 0 : 1);
            case "INT32" -> integer(name, number);
            case "UINT16" -> 9093;
            case "INT64" -> 0L;
            case "FLOAT64" -> 1e9;
            case "UUID" -> topicId;
            case "STRING" -> text(name, number);
            case "BYTES" -> ByteBuffer.allocate(16);
            case "RECORDS" ->
                MemoryRecords.withRecords(
                        Compression.NONE,
                        new SimpleRecord(new byte[shape == Shape.ALL ? BudgetFillers.BATCH_BYTES : 1]));
            default -> throw new IllegalArgumentException("cannot generate " + type + " for " + key);
        };
    }

    private int integer(String name, int number) {
        if (name.endsWith("_ms")) {
            return name.contains("wait") ? 100 : 6_000;
        }
        if (matches(name, ".*max_bytes|max_records|batch_size|response_partition_limit")) {
            return Integer.MAX_VALUE;
        }
        if (matches(name, "replica_id|.*leader_epoch|generation_id.*")) {
            return -1;
        }
        // Writing to every partition would only measure the file system.
        return matches(name, "partitions?|partition_index(es)?|index")
                ? (key == ApiKeys.PRODUCE ? number % 50 : number)
                : 0;
    }

    private String text(String name, int number) {
        if (REMOVING.contains(key)) {
            return "absent-" + number;
        }
        if (matches(name, "group_ids?|groups")) {
            return key.name.contains("Share") ? "workers" : "idle-" + number;
        }
        if (name.startsWith("transactional_id")) {
            return "open-" + number;
        }
        return number == 0 ? "wide" : "absent-" + number;
    }
}
