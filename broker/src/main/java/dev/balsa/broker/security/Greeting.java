package dev.balsa.broker.security;

import dev.balsa.broker.security.WrongPortLog.Listener;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What the first bytes of a connection reveal.
 *
 * @param listener the listener for the client's protocol; null for TLS without an application protocol (RFC 7301),
 *     which Kafka clients and some HTTP clients use
 */
record Greeting(@Nullable Listener listener, boolean isTls) {
    private static final List<String> HTTP_METHODS = List.of("GET ", "HEAD", "POST", "PUT ", "DELE", "OPTI", "PATC");
    private static final int TLS_HANDSHAKE = 0x1603;
    private static final int SESSION_ID_POSITION = 43;
    private static final int ALPN_EXTENSION = 16;

    /** Returns null if the bytes are too few, or of no known protocol. Does not change the buffer. */
    static @Nullable Greeting parse(ByteBuffer first) {
        ByteBuffer bytes = first.slice();
        try {
            if (bytes.getShort(0) == TLS_HANDSHAKE) {
                return new Greeting(applicationProtocol(bytes), true);
            }
            String start = text(bytes, Integer.BYTES);
            if (start.equals("PRI ")) {
                return new Greeting(Listener.GRPC, false);
            }
            if (bytes.getInt(0) == ListenerTransport.RAFT_PREFACE) {
                return new Greeting(Listener.PEER, false);
            }
            if (HTTP_METHODS.contains(start)) {
                return new Greeting(Listener.HTTP, false);
            }
            // A Kafka request starts with its length, and the first one is short.
            return bytes.getShort(0) == 0 ? new Greeting(Listener.KAFKA, false) : null;
        } catch (IndexOutOfBoundsException | BufferUnderflowException truncated) {
            return null;
        }
    }

    /** Reads a ClientHello (RFC 8446, section 4.1.2). */
    private static @Nullable Listener applicationProtocol(ByteBuffer hello) {
        skip(hello, SESSION_ID_POSITION);
        // The session id, the cipher suites and the compression methods.
        skip(hello, Byte.toUnsignedInt(hello.get()));
        skip(hello, hello.getChar());
        skip(hello, Byte.toUnsignedInt(hello.get()));
        int extensionBytes = hello.getChar();
        for (int at = hello.position(); at < hello.position() + extensionBytes; ) {
            int length = hello.getChar(at + Short.BYTES);
            if (hello.getChar(at) == ALPN_EXTENSION) {
                String offered = text(hello.position(at + Integer.BYTES), length);
                if (offered.contains("http/1")) {
                    return Listener.HTTP;
                }
                return offered.contains("h2") ? Listener.GRPC : null;
            }
            at += Integer.BYTES + length;
        }
        return null;
    }

    private static void skip(ByteBuffer bytes, int count) {
        bytes.position(Math.min(bytes.limit(), bytes.position() + count));
    }

    private static String text(ByteBuffer bytes, int length) {
        return StandardCharsets.ISO_8859_1
                .decode(bytes.slice(bytes.position(), length))
                .toString();
    }
}
