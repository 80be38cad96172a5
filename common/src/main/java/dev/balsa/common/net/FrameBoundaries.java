package dev.balsa.common.net;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;

/**
 * Tracks HTTP/2 frame boundaries in one direction of a connection (RFC 9113, sections 3.4 and 4.1). Not thread-safe.
 */
final class FrameBoundaries {
    private static final int PREFACE_BYTES = 24;
    private static final int HEADER_BYTES = 9;
    private static final int LENGTH_BYTES = 3;

    /** Bytes remaining in the current frame or preface. */
    private int missingBytes;

    private int headerBytes;
    private int length;

    /** @param fromClient whether the stream starts with the client connection preface */
    FrameBoundaries(boolean fromClient) {
        this.missingBytes = fromClient ? PREFACE_BYTES : 0;
    }

    /** Consumes the next bytes of the connection. */
    void advance(ByteBuf bytes, int from, int to) {
        int at = from;
        while (at < to) {
            if (missingBytes > 0) {
                int part = Math.min(missingBytes, to - at);
                missingBytes -= part;
                at += part;
                continue;
            }
            if (headerBytes < LENGTH_BYTES) {
                length = length << Byte.SIZE | bytes.getUnsignedByte(at);
            }
            at++;
            headerBytes++;
            if (headerBytes == HEADER_BYTES) {
                missingBytes = length;
                headerBytes = 0;
                length = 0;
            }
        }
    }

    /** Bytes needed to complete the current frame; 0 if it is complete or its header is not. */
    int missingBytes() {
        return missingBytes;
    }
}
