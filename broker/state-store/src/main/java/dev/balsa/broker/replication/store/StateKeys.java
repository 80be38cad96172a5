package dev.balsa.broker.replication.store;

import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.log.EntryId;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.UUID;

/** Encodes state store keys big-endian, so that byte order matches numeric order. */
public final class StateKeys {
    private static final byte APPLIED = 1;

    private StateKeys() {}

    public static byte[] group(RaftGroupId group) {
        return ByteBuffer.allocate(8).putLong(group.value()).array();
    }

    public static byte[] table(RaftGroupId group, byte table) {
        return ByteBuffer.allocate(9).putLong(group.value()).put(table).array();
    }

    /** Returns the key of the group's applied index. */
    public static byte[] applied(RaftGroupId group) {
        return table(group, APPLIED);
    }

    public static byte[] row(RaftGroupId group, byte table, int id) {
        return ByteBuffer.allocate(13)
                .putLong(group.value())
                .put(table)
                .putInt(id)
                .array();
    }

    public static byte[] row(RaftGroupId group, byte table, UUID id) {
        return ByteBuffer.allocate(25)
                .putLong(group.value())
                .put(table)
                .putLong(id.getMostSignificantBits())
                .putLong(id.getLeastSignificantBits())
                .array();
    }

    public static byte[] row(RaftGroupId group, byte table, UUID id, int number) {
        return ByteBuffer.allocate(29)
                .putLong(group.value())
                .put(table)
                .putLong(id.getMostSignificantBits())
                .putLong(id.getLeastSignificantBits())
                .putInt(number)
                .array();
    }

    public static byte[] row(RaftGroupId group, byte table, String name) {
        byte[] bytes = name.getBytes(StandardCharsets.UTF_8);
        return ByteBuffer.allocate(9 + bytes.length)
                .putLong(group.value())
                .put(table)
                .put(bytes)
                .array();
    }

    public static byte[] value(long number) {
        return ByteBuffer.allocate(8).putLong(number).array();
    }

    public static byte[] value(EntryId id) {
        return ByteBuffer.allocate(12).putLong(id.index()).putInt(id.term()).array();
    }

    public static byte[] concat(byte[] prefix, byte[] suffix) {
        return ByteBuffer.allocate(prefix.length + suffix.length)
                .put(prefix)
                .put(suffix)
                .array();
    }

    /** Returns the smallest key that is greater than this one. */
    public static byte[] next(byte[] key) {
        return Arrays.copyOf(key, key.length + 1);
    }

    /** Returns the exclusive upper bound of the keys with this prefix. */
    public static byte[] after(byte[] prefix) {
        int last = prefix.length - 1;
        while (last >= 0 && prefix[last] == (byte) 0xFF) {
            last--;
        }
        if (last < 0) {
            throw new IllegalArgumentException("no key follows a prefix of " + prefix.length + " bytes FF");
        }
        byte[] after = Arrays.copyOf(prefix, last + 1);
        after[last]++;
        return after;
    }
}
