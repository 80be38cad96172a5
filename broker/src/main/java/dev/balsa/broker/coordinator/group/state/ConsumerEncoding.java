package dev.balsa.broker.coordinator.group.state;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Reads and writes the subscriptions and assignments of the classic protocol type {@code consumer}. Kafka defines them
 * as ConsumerProtocolSubscription and ConsumerProtocolAssignment. Later versions only append fields.
 */
public final class ConsumerEncoding {
    private static final int LATEST_VERSION = 3;
    private static final int NULL_LENGTH = -1;

    /** Bounds the heap that a decoded value takes. */
    private static final int MAX_TOPICS = 20_000;

    /** @param owned by topic, the partitions that a cooperative member keeps while it joins (KIP-429) */
    public record Metadata(int version, List<String> topics, Map<String, List<Integer>> owned) {}

    /** @param hasUserData whether the assignor passes more than partitions to the member */
    public record Assignment(Map<String, List<Integer>> partitions, boolean hasUserData) {}

    private ConsumerEncoding() {}

    /** Returns empty if the bytes have another format. */
    public static Optional<Metadata> readMetadata(Bytes bytes) {
        ByteBuffer input = ByteBuffer.wrap(bytes.toArray());
        try {
            int version = input.getShort();
            List<String> topics = new ArrayList<>();
            for (int left = within(input.getInt(), MAX_TOPICS); left > 0; left--) {
                topics.add(readString(input));
            }
            skipUserData(input);
            // Some clients name version 1 without sending its field.
            return Optional.of(new Metadata(
                    version, topics, version > 0 && input.hasRemaining() ? readPartitions(input) : Map.of()));
        } catch (BufferUnderflowException malformed) {
            return Optional.empty();
        }
    }

    /** Returns empty if the bytes have another format. No bytes at all assign no partitions. */
    public static Optional<Assignment> readAssignment(Bytes bytes) {
        if (bytes.size() == 0) {
            return Optional.of(new Assignment(Map.of(), false));
        }
        ByteBuffer input = ByteBuffer.wrap(bytes.toArray());
        try {
            input.getShort();
            return Optional.of(new Assignment(readPartitions(input), skipUserData(input) > 0));
        } catch (BufferUnderflowException malformed) {
            return Optional.empty();
        }
    }

    private static Map<String, List<Integer>> readPartitions(ByteBuffer input) {
        Map<String, List<Integer>> partitions = new TreeMap<>();
        for (int topics = within(input.getInt(), MAX_TOPICS); topics > 0; topics--) {
            List<Integer> numbers = partitions.computeIfAbsent(readString(input), _ -> new ArrayList<>());
            for (int left = input.getInt(); left > 0; left--) {
                numbers.add(input.getInt());
            }
        }
        return partitions;
    }

    private static String readString(ByteBuffer input) {
        byte[] text = new byte[within(input.getShort(), input.remaining())];
        input.get(text);
        return new String(text, UTF_8);
    }

    private static int skipUserData(ByteBuffer input) {
        int length = within(input.getInt(), input.remaining());
        input.position(input.position() + length);
        return length;
    }

    /** Returns 0 for the length of a null value. */
    private static int within(int length, int limit) {
        if (length < NULL_LENGTH || length > limit) {
            throw new BufferUnderflowException();
        }
        return Math.max(0, length);
    }

    /** Writes version 0, or version 1 if there are owned partitions. */
    public static Bytes metadata(List<String> topics, Map<String, List<Integer>> owned) {
        var output = new ByteArrayOutputStream();
        writeShort(output, owned.isEmpty() ? 0 : 1);
        writeInt(output, topics.size());
        topics.forEach(topic -> writeString(output, topic));
        writeInt(output, NULL_LENGTH);
        if (!owned.isEmpty()) {
            writePartitions(output, owned);
        }
        return Bytes.copyOf(output.toByteArray());
    }

    /** @param version that of the receiver's metadata */
    public static Bytes assignment(int version, Map<String, List<Integer>> partitions) {
        var output = new ByteArrayOutputStream();
        writeShort(output, Math.clamp(version, 0, LATEST_VERSION));
        writePartitions(output, partitions);
        writeInt(output, NULL_LENGTH);
        return Bytes.copyOf(output.toByteArray());
    }

    private static void writePartitions(ByteArrayOutputStream output, Map<String, List<Integer>> partitions) {
        writeInt(output, partitions.size());
        partitions.forEach((topic, numbers) -> {
            writeString(output, topic);
            writeInt(output, numbers.size());
            numbers.forEach(number -> writeInt(output, number));
        });
    }

    private static void writeString(ByteArrayOutputStream output, String value) {
        byte[] text = value.getBytes(UTF_8);
        writeShort(output, text.length);
        output.writeBytes(text);
    }

    private static void writeInt(ByteArrayOutputStream output, int value) {
        writeShort(output, value >> Short.SIZE);
        writeShort(output, value);
    }

    private static void writeShort(ByteArrayOutputStream output, int value) {
        output.write(value >> Byte.SIZE);
        output.write(value);
    }
}
