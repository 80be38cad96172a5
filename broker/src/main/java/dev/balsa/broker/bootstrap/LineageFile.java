package dev.balsa.broker.bootstrap;

import dev.balsa.log.io.FileHandle;
import dev.balsa.log.io.FileIo;
import dev.balsa.proto.internal.v1.LineageState;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.zip.CRC32C;

/**
 * The file {@code balsa.history}: two preallocated slots that are overwritten in turn, so that an update survives a
 * torn write and needs no free space. A slot holds CRC32C (4 bytes), version (4), sequence number (8), length (4) and a
 * {@link LineageState}. Not thread-safe.
 */
final class LineageFile {
    static final String NAME = "balsa.history";
    static final int SLOT_BYTES = 256 << 10;
    private static final int HEADER_BYTES = 20;
    static final int MAX_STATE_BYTES = SLOT_BYTES - HEADER_BYTES;
    private static final int VERSION = 1;

    private final FileIo io;
    private final Path directory;
    private final Path path;
    private long sequence = -1;

    LineageFile(FileIo io, Path directory) {
        this.io = io;
        this.directory = directory;
        this.path = directory.resolve(NAME);
    }

    /** Returns the newest intact state, creating an empty file if there is none. Must precede {@link #write}. */
    LineageState read() throws IOException {
        if (!io.exists(path)) {
            create();
        }
        io.syncDirectory(directory);
        LineageState newest = null;
        try (FileHandle file = io.open(path)) {
            // After a kill the newer slot may be only in the page cache, and the next write replaces the other one.
            file.force();
            for (long position : new long[] {0, SLOT_BYTES}) {
                ByteBuffer slot = ByteBuffer.allocate(SLOT_BYTES);
                file.read(slot, position);
                int checksum = slot.clear().getInt();
                int version = slot.getInt();
                long number = slot.getLong();
                int length = slot.getInt();
                if (length < 0 || length > MAX_STATE_BYTES || checksum != checksum(slot, length)) {
                    continue;
                }
                if (version != VERSION) {
                    throw new IOException(
                            path + " has format version " + version + ". Start the newer Balsa that wrote it.");
                }
                if (number > sequence) {
                    sequence = number;
                    newest = LineageState.parseFrom(slot.slice(HEADER_BYTES, length));
                }
            }
        }
        if (newest == null) {
            throw new IOException(
                    path + " is corrupt. Delete it and start again: if a peer remembers this node, the node"
                            + " moves its data to quarantine and rejoins as a new replica.");
        }
        return newest;
    }

    /** Durably replaces the state, which must fit {@link #MAX_STATE_BYTES}. */
    void write(LineageState state) throws IOException {
        long next = sequence + 1;
        try (FileHandle file = io.open(path)) {
            file.write(encode(next, state), (next % 2) * SLOT_BYTES);
            file.force();
        }
        sequence = next;
    }

    private void create() throws IOException {
        Path temporary = directory.resolve(NAME + ".tmp");
        io.delete(temporary);
        try (FileHandle file = io.create(temporary)) {
            file.write(
                    ByteBuffer.allocate(2 * SLOT_BYTES)
                            .put(encode(0, LineageState.getDefaultInstance()))
                            .clear(),
                    0);
            file.force();
        }
        io.rename(temporary, path);
    }

    private static ByteBuffer encode(long number, LineageState state) {
        byte[] bytes = state.toByteArray();
        ByteBuffer slot = ByteBuffer.allocate(HEADER_BYTES + bytes.length);
        slot.putInt(0).putInt(VERSION).putLong(number).putInt(bytes.length).put(bytes);
        return slot.putInt(0, checksum(slot, bytes.length)).flip();
    }

    private static int checksum(ByteBuffer slot, int length) {
        CRC32C crc = new CRC32C();
        crc.update(slot.slice(Integer.BYTES, HEADER_BYTES - Integer.BYTES + length));
        return (int) crc.getValue();
    }
}
