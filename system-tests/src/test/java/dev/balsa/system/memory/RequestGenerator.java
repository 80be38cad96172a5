package dev.balsa.system.memory;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.OneofDescriptor;
import com.google.protobuf.WireFormat;
import dev.balsa.common.compression.CompressionLevels;
import dev.balsa.common.compression.Compressors;
import dev.balsa.common.record.CompressionType;
import dev.balsa.common.record.PayloadCompressor;
import dev.balsa.common.record.ProducerStamp;
import dev.balsa.common.record.RecordBatchBuilder;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.zip.CRC32C;

/**
 * Generates encoded requests from their descriptors. Most values are plausible for their field, so that requests get
 * past validation and act on each other's topics, groups and transactional ids; the rest are extreme, ill-typed or
 * corrupt.
 */
final class RequestGenerator {
    private static final int MAX_BYTES = 8 << 20;
    private static final int BATCH_CHECKSUM_POSITION = 17;
    private static final int BATCH_ATTRIBUTES_POSITION = 21;

    private static final double[] HOSTILITY = {0, 0, 0.03, 0.1, 0.4};
    private static final long[] EXTREMES = {
        -1, -2, 0, 30_001, 65_536, Integer.MAX_VALUE, Integer.MIN_VALUE, 1L << 32, Long.MAX_VALUE, Long.MIN_VALUE
    };
    private static final List<String> ODD_TEXT = List.of(
            "",
            ".",
            "..",
            "../x",
            "a/b",
            " ",
            "\0",
            "\n",
            "%s{}",
            "-1",
            "1e9",
            "9223372036854775808",
            "__metadata",
            "__consumer_offsets",
            "(a*)*[",
            "\u00e9\u4e16\ud83d\ude00",
            "x".repeat(249),
            "\u4e16".repeat(5_000));
    private static final List<String> OPTIONS = List.of(
            "retention.ms",
            "retention.bytes",
            "segment.bytes",
            "segment.ms",
            "max.message.bytes",
            "message.timestamp.type",
            "message.timestamp.after.max.ms");
    private static final List<String> OPTION_VALUES = List.of("-1", "0", "1", "60000", "1048576", "LogAppendTime");

    private final Random random;
    private final long producerId;
    private long sequence;
    private double hostility;
    private boolean isHuge;
    private boolean mayWait;

    /** @param producerId an id that the broker has issued */
    RequestGenerator(Random random, long producerId) {
        this.random = random;
        this.producerId = producerId;
    }

    byte[] next(Descriptor type) throws IOException {
        hostility = HOSTILITY[random.nextInt(HOSTILITY.length)];
        isHuge = random.nextInt(1_000) == 0;
        mayWait = false;
        ByteString message = message(type);
        byte[] bytes = message.substring(0, Math.min(message.size(), MAX_BYTES)).toByteArray();
        return random.nextInt(20) == 0 ? corrupt(bytes, 0) : bytes;
    }

    /** Whether the last request asks for a long wait. */
    boolean mayWait() {
        return mayWait;
    }

    private ByteString message(Descriptor type) throws IOException {
        ByteString bytes = ByteString.EMPTY;
        for (FieldDescriptor field : type.getFields()) {
            if (field.getRealContainingOneof() == null || isHostile()) {
                bytes = bytes.concat(occurrences(field));
            }
        }
        for (OneofDescriptor oneof : type.getRealOneofs()) {
            bytes = bytes.concat(occurrences(pick(oneof.getFields())));
        }
        return isHostile() ? bytes.concat(maybeFlood(foreignField(type))) : bytes;
    }

    private ByteString occurrences(FieldDescriptor field) throws IOException {
        if (!field.isRepeated()) {
            boolean isOptional = field.hasPresence()
                    && field.getRealContainingOneof() == null
                    && !List.of("target", "subscription").contains(field.getName());
            return isHostile() || (isOptional && random.nextBoolean()) ? ByteString.EMPTY : field(field);
        }
        if (field.getName().equals("assignments") && random.nextInt(4) > 0) {
            // Few random assignments are valid, and the other requests need topics.
            return ByteString.EMPTY;
        }
        ByteString bytes = ByteString.EMPTY;
        for (int count = isHostile() ? random.nextInt(12) : pick(List.of(0, 1, 1, 1, 2)); count > 0; count--) {
            bytes = bytes.concat(field(field));
        }
        boolean isLengthDelimited = field.getLiteType().getWireType() == WireFormat.WIRETYPE_LENGTH_DELIMITED;
        return isHuge && isLengthDelimited && random.nextBoolean()
                ? maybeFlood(encode(out -> out.writeBytes(field.getNumber(), ByteString.EMPTY)))
                : maybeFlood(bytes);
    }

    /** Repeats the bytes up to millions of times, at most once per request. */
    private ByteString maybeFlood(ByteString unit) {
        if (!isHuge || unit.isEmpty() || random.nextBoolean()) {
            return unit;
        }
        isHuge = false;
        int copies = Math.max(1, hugeSize() / unit.size());
        byte[] one = unit.toByteArray();
        ByteBuffer all = ByteBuffer.allocate(copies * one.length);
        while (all.hasRemaining()) {
            all.put(one);
        }
        return ByteString.copyFrom(all.flip());
    }

    private int hugeSize() {
        return (MAX_BYTES - 4_096) >> random.nextInt(10);
    }

    /** An unknown field, or a known one with any wire type. */
    private ByteString foreignField(Descriptor type) throws IOException {
        int number = 1 + random.nextInt(type.getFields().size() + 20);
        return encode(out -> {
            switch (random.nextInt(5)) {
                case 0 -> out.writeInt64(number, extreme());
                case 1 -> out.writeFixed32(number, random.nextInt());
                case 2 -> out.writeFixed64(number, random.nextLong());
                case 3 -> out.writeByteArray(number, bytes(random.nextInt(8)));
                default -> out.writeTag(number, WireFormat.WIRETYPE_START_GROUP);
            }
        });
    }

    private ByteString field(FieldDescriptor field) throws IOException {
        int number = field.getNumber();
        return encode(out -> {
            switch (field.getJavaType()) {
                case MESSAGE -> out.writeBytes(number, message(field.getMessageType()));
                case STRING -> out.writeString(number, text(field));
                case BYTE_STRING ->
                    out.writeByteArray(number, field.getName().equals("encoded_batch") ? batch() : payload());
                case BOOLEAN ->
                    out.writeBool(
                            number, field.getRealContainingOneof() == null ? random.nextInt(5) == 0 : !isHostile());
                case ENUM ->
                    out.writeEnum(
                            number,
                            isHostile()
                                    ? (int) extreme()
                                    : pick(field.getEnumType().getValues()).getNumber());
                case INT, LONG -> out.writeInt64(number, number(field.getName()));
                case FLOAT -> out.writeFloat(number, Float.intBitsToFloat(random.nextInt()));
                case DOUBLE -> out.writeDouble(number, Double.longBitsToDouble(random.nextLong()));
            }
        });
    }

    private long number(String name) {
        if (isHostile()) {
            mayWait |= name.endsWith("wait_ms");
            return extreme();
        }
        return switch (name) {
            case "producer_id" -> producerId;
            case "sequence" -> ++sequence - random.nextInt(3);
            case "session_timeout_ms" -> 6_000;
            case "max_wait_ms" -> random.nextInt(20);
            case "partition", "replication_factor", "replicas" -> random.nextInt(2);
            case "timeout_ms", "max_bytes", "rebalance_timeout_ms" -> random.nextInt(3) * 1_000L;
            default -> random.nextBoolean() ? 0 : random.nextInt(5);
        };
    }

    private String text(FieldDescriptor field) {
        if (isHuge && random.nextInt(8) == 0) {
            isHuge = false;
            return "y".repeat(hugeSize());
        }
        if (isHostile()) {
            return pick(ODD_TEXT);
        }
        if (field.getFullName().equals("balsa.v1.ClientQuotaEntry.ValuesEntry.key")) {
            // A default byte rate would throttle the well-behaved client.
            return pick(List.of("request_percentage", "connection_creation_rate"));
        }
        boolean isOption = field.getContainingType().getOptions().getMapEntry();
        return switch (field.getName()) {
            case "topic", "topics", "name" -> "fuzz-" + random.nextInt(6);
            case "group" -> "group-" + random.nextInt(6);
            case "transactional_id" ->
                field.getContainingType().getName().startsWith("Produce") && random.nextInt(4) > 0
                        ? ""
                        : "transaction-" + random.nextInt(6);
            case "member_id" -> random.nextInt(4) == 0 ? "" : "member-" + random.nextInt(4);
            case "instance_id" -> random.nextInt(4) == 0 ? "instance-" + random.nextInt(2) : "";
            case "topic_id" -> random.nextInt(8) == 0 ? new UUID(random.nextLong(), 1).toString() : "";
            case "topic_pattern" -> pick(List.of("", "", "fuzz-.*", "fuzz-[0-2]"));
            case "mechanism" -> "SCRAM-SHA-256";
            case "assignor" -> pick(List.of("", "range", "roundrobin", "sticky"));
            case "key", "delete_configs" -> pick(OPTIONS);
            case "value" -> isOption ? pick(OPTION_VALUES) : "value";
            case "service" -> pick(List.of("", "readiness"));
            case "file_containing_symbol" -> "balsa.v1.FetchService";
            default -> "";
        };
    }

    private byte[] payload() {
        if (isHuge && random.nextInt(4) == 0) {
            isHuge = false;
            return new byte[hugeSize()];
        }
        return bytes(random.nextBoolean() ? 0 : random.nextInt(200));
    }

    /** A batch in any codec. A corrupt one usually has a matching checksum, so that its records get parsed. */
    private byte[] batch() throws IOException {
        RecordBatchBuilder builder = new RecordBatchBuilder(256);
        for (int count = 1 + random.nextInt(4); count > 0; count--) {
            builder.append(random.nextInt(1_000), null, ByteBuffer.wrap(payload()), List.of());
        }
        ProducerStamp stamp = random.nextBoolean()
                ? ProducerStamp.NONE
                : new ProducerStamp(producerId, (short) random.nextInt(3), random.nextInt(3), false);
        Optional<PayloadCompressor> codec =
                Compressors.of(pick(List.of(CompressionType.values())), CompressionLevels.DEFAULT);
        ByteBuffer built = codec.isPresent() ? builder.build(stamp, codec.get()) : builder.build(stamp);
        byte[] batch = ByteString.copyFrom(built).toByteArray();
        if (hostility == 0 || random.nextBoolean()) {
            return batch;
        }
        batch = corrupt(batch, BATCH_ATTRIBUTES_POSITION);
        CRC32C checksum = new CRC32C();
        checksum.update(batch, BATCH_ATTRIBUTES_POSITION, batch.length - BATCH_ATTRIBUTES_POSITION);
        ByteBuffer.wrap(batch).putInt(BATCH_CHECKSUM_POSITION, (int) checksum.getValue());
        return batch;
    }

    private byte[] corrupt(byte[] bytes, int from) {
        if (bytes.length == from) {
            return bytes(random.nextInt(8));
        }
        if (random.nextInt(4) == 0) {
            return Arrays.copyOf(bytes, random.nextInt(from, bytes.length));
        }
        for (int count = 1 + random.nextInt(3); count > 0; count--) {
            bytes[random.nextInt(from, bytes.length)] = (byte) random.nextInt();
        }
        return bytes;
    }

    private byte[] bytes(int length) {
        byte[] bytes = new byte[length];
        random.nextBytes(bytes);
        return bytes;
    }

    private boolean isHostile() {
        return random.nextDouble() < hostility;
    }

    private long extreme() {
        return EXTREMES[random.nextInt(EXTREMES.length)];
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private interface Encoder {
        void write(CodedOutputStream out) throws IOException;
    }

    private static ByteString encode(Encoder encoder) throws IOException {
        ByteString.Output bytes = ByteString.newOutput();
        CodedOutputStream out = CodedOutputStream.newInstance(bytes, 64);
        encoder.write(out);
        out.flush();
        return bytes.toByteString();
    }
}
