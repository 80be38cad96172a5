package dev.balsa.mirror;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.client.net.BrokerFailure;
import dev.balsa.proto.v1.Reason;
import io.grpc.Status;
import org.junit.jupiter.api.Test;

class MirrorExceptionTest {
    @Test
    void oversizedRequestIsNotMistakenForOverload() {
        assertEquals(
                Reason.REASON_RECORD_TOO_LARGE,
                exhausted("gRPC message exceeds maximum size 8454144: 60000140").reason());
        assertEquals(
                MirrorException.Kind.UNAVAILABLE,
                exhausted("Bandwidth exhausted").kind());
    }

    private static MirrorException exhausted(String description) {
        return MirrorException.ofCopy(BrokerFailure.of(
                Status.RESOURCE_EXHAUSTED.withDescription(description).asException()));
    }
}
