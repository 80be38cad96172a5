package dev.balsa.chaos.simulated;

import io.grpc.KnownLength;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;

/** A received gRPC message. As on a real transport, its length is known, which selects the parsers' usual path. */
final class MessageStream extends ByteArrayInputStream implements KnownLength {
    MessageStream(byte[] message) {
        super(message);
    }

    /** Reads and closes the stream of a message to send. */
    static byte[] serialize(InputStream message) {
        try (message) {
            // readAllBytes allocates 16 KiB for the smallest message.
            return message instanceof KnownLength ? message.readNBytes(message.available()) : message.readAllBytes();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
