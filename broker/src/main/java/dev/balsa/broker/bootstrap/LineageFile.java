package dev.balsa.broker.bootstrap;

import com.google.protobuf.CodedOutputStream;
import dev.balsa.log.io.FileHandle;
import dev.balsa.log.io.FileIo;
import dev.balsa.proto.internal.v1.LineageState;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.zip.CRC32C;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.InflaterInputStream;

/**
 * The file {@code balsa.history}: two preallocated slots that are overwritten in turn, so that an update survives a
 * torn write and needs no free space. A slot holds CRC32C (4 bytes), version (4), sequence number (8), length (4) and a
 * {@link LineageState}, compressed with zlib. Not thread-safe.
 */
final class LineageFile {
    static final String NAME = "balsa.history";
    static final int SLOT_BYTES = 256 << 10;
    private static final int HEADER_BYTES = 20;
    private static final int MAX_STATE_BYTES = SLOT_BYTES - HEADER_BYTES;
    private static final int VERSION = 2;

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
                            path + " has format version " + version + ". Start the version of Balsa that wrote it.");
                }
                if (number > sequence) {
                    sequence = number;
                    InputStream bytes = new ByteArrayInputStream(slot.array(), HEADER_BYTES, length);
                    try (InputStream in = new InflaterInputStream(bytes)) {
                        newest = LineageState.parseFrom(in);
                    }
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

    /** Durably replaces the state. Returns false, and writes nothing, if it does not fit. */
    boolean write(LineageState state) throws IOException {
        long next = sequence + 1;
        ByteBuffer slot = encode(next, state);
        if (slot.remaining() > SLOT_BYTES) {
            return false;
        }

        try (FileHandle file = io.open(path)) {
            file.write(slot, (next % 2) * SLOT_BYTES);
            file.force();
        }
        sequence = next;
        return true;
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

    private static ByteBuffer encode(long number, LineageState state) throws IOException {
        byte[] bytes = compress(state);
        ByteBuffer slot = ByteBuffer.allocate(HEADER_BYTES + bytes.length);
        slot.putInt(0).putInt(VERSION).putLong(number).putInt(bytes.length).put(bytes);
        return slot.putInt(0, checksum(slot, bytes.length)).flip();
    }

    /** All lineages list the same partners. In a fixed order, each list after the first takes a few bytes. */
    private static byte[] compress(LineageState state) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (OutputStream out = new DeflaterOutputStream(bytes)) {
            CodedOutputStream coded = CodedOutputStream.newInstance(out);
            coded.useDeterministicSerialization();
            state.writeTo(coded);
            coded.flush();
        }
        return bytes.toByteArray();
    }

    private static int checksum(ByteBuffer slot, int length) {
        CRC32C crc = new CRC32C();
        crc.update(slot.slice(Integer.BYTES, HEADER_BYTES - Integer.BYTES + length));
        return (int) crc.getValue();
    }
}
