package dev.balsa.common.net;

import io.grpc.KnownLength;
import java.io.ByteArrayInputStream;

/** Mimics a gRPC message stream, which reports its length. */
final class KnownLengthStream extends ByteArrayInputStream implements KnownLength {
    KnownLengthStream(byte[] bytes) {
        super(bytes);
    }
}
