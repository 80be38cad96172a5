package dev.balsa.common.net;

import io.grpc.KnownLength;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;

/** Reads a gRPC message stream into an array. */
final class MessageBytes {
    private MessageBytes() {}

    /**
     * Reads the whole stream, into an exactly sized array if its length is known, which avoids joining chunks. The
     * caller must bound the length, as gRPC's inbound message limit does.
     */
    static byte[] read(InputStream stream) throws IOException {
        int knownBytes = stream instanceof KnownLength ? stream.available() : 0;
        byte[] bytes = new byte[knownBytes];
        int readBytes = stream.readNBytes(bytes, 0, knownBytes);
        if (readBytes < knownBytes) {
            return Arrays.copyOf(bytes, readBytes);
        }
        int next = stream.read();
        return next < 0 ? bytes : withRest(bytes, next, stream);
    }

    /** Handles a stream that underreports its length, such as a decompressing one. */
    private static byte[] withRest(byte[] head, int next, InputStream stream) throws IOException {
        byte[] rest = stream.readAllBytes();
        byte[] all = Arrays.copyOf(head, head.length + 1 + rest.length);
        all[head.length] = (byte) next;
        System.arraycopy(rest, 0, all, head.length + 1, rest.length);
        return all;
    }
}
