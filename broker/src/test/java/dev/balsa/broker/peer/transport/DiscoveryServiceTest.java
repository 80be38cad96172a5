package dev.balsa.broker.peer.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import dev.balsa.proto.internal.v1.DiscoveryServiceGrpc;
import dev.balsa.proto.internal.v1.ProbeRequest;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class DiscoveryServiceTest {
    @Test
    void probeOfAnotherProtocolVersionIsRejectedBeforeItIsProcessed() throws IOException {
        String address = InProcessServerBuilder.generateName();
        Server server = InProcessServerBuilder.forName(address)
                .directExecutor()
                .addService(new DiscoveryService(Runnable::run, _ -> fail("the probe was processed")))
                .build()
                .start();
        ManagedChannel channel =
                InProcessChannelBuilder.forName(address).directExecutor().build();
        try {
            ProbeRequest request = ProbeRequest.newBuilder()
                    .setProtocolVersion(11)
                    .setMaxProtocolVersion(11)
                    .build();
            Status status = assertThrows(
                            StatusRuntimeException.class,
                            () -> DiscoveryServiceGrpc.newBlockingStub(channel).probe(request))
                    .getStatus();

            assertEquals(Status.Code.FAILED_PRECONDITION, status.getCode());
            assertTrue(
                    String.valueOf(status.getDescription()).contains("protocol versions 11 to 11"), status.toString());
        } finally {
            channel.shutdownNow();
            server.shutdownNow();
        }
    }
}
