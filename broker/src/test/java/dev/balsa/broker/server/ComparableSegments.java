package dev.balsa.broker.server;

import dev.balsa.log.io.FileIo;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Reads a replica's segments in a form that is equal on all replicas with the same entries. */
final class ComparableSegments {
    private ComparableSegments() {}

    /** By file name. The last block of the active segment is filled with zeros, as direct I/O does on a follower. */
    static Map<String, ByteBuffer> read(Path partition) throws IOException {
        TreeMap<String, ByteBuffer> segments = new TreeMap<>();
        try (Stream<Path> files = Files.list(partition)) {
            for (Path file :
                    files.filter(path -> path.toString().endsWith(".log")).toList()) {
                segments.put(file.getFileName().toString(), ByteBuffer.wrap(Files.readAllBytes(file)));
            }
        }
        if (!segments.isEmpty()) {
            byte[] active = segments.lastEntry().getValue().array();
            int padded = Math.ceilDiv(active.length, FileIo.BLOCK_BYTES) * FileIo.BLOCK_BYTES;
            segments.put(segments.lastKey(), ByteBuffer.wrap(Arrays.copyOf(active, padded)));
        }
        return segments;
    }
}
