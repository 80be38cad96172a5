package dev.balsa.log;

import java.nio.ByteBuffer;

/**
 * What follows from the {@code .log} file of a closed segment, wherever that is stored.
 *
 * @param index the content of the {@code .idx} file
 */
public record ScannedSegment(RemoteSegment description, ByteBuffer index) {
    /** What a {@code .log} file consists of: the header, and the entries between two indexes, inclusive. */
    public record Outline(ByteBuffer header, long firstIndex, long lastIndex) {}

    public byte[] indexBytes() {
        byte[] bytes = new byte[index.remaining()];
        index.get(index.position(), bytes);
        return bytes;
    }
}
