package dev.balsa.broker.grpc.protocol;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.error.Failure;
import io.grpc.Status;
import java.nio.channels.ClosedChannelException;
import org.junit.jupiter.api.Test;

class ForwardedFailureTest {
    @Test
    void closedChannelIsRetriableWithAnUnknownOutcome() {
        Status closed = Status.UNKNOWN.withDescription("channel closed").withCause(new ClosedChannelException());
        Failure failure = GrpcErrors.ofForwarded(closed.asRuntimeException(), 3);
        assertTrue(failure.reason().isRetriable());
        assertFalse(failure.definitelyNotWritten());
    }
}
