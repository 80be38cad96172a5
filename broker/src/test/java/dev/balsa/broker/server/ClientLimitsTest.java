package dev.balsa.broker.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.proto.v1.GetMetadataRequest;
import dev.balsa.proto.v1.GetMetadataResponse;
import dev.balsa.proto.v1.MetadataServiceGrpc;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Connection and request size limits of the client listener. */
@Tag("full")
class ClientLimitsTest {
    @TempDir
    Path directory;

    private final List<ManagedChannel> channels = new ArrayList<>();

    @AfterEach
    void close() {
        channels.forEach(ManagedChannel::shutdownNow);
    }

    private ManagedChannel connect(Broker broker) {
        ManagedChannel channel = NettyChannelBuilder.forAddress(
                        "127.0.0.1", broker.clientEndpoint().port())
                .usePlaintext()
                .build();
        channels.add(channel);
        return channel;
    }

    private static GetMetadataResponse metadata(ManagedChannel channel, String... topics) {
        return MetadataServiceGrpc.newBlockingStub(channel)
                .withDeadlineAfter(20, TimeUnit.SECONDS)
                .getMetadata(GetMetadataRequest.newBuilder()
                        .addAllTopics(List.of(topics))
                        .build());
    }

    @Test
    void rejectsExcessConnectionsWithReason() throws Exception {
        try (LocalBrokers brokers = new LocalBrokers(directory, 1, 1).option("max.connections", "2")) {
            brokers.start(1);
            Broker broker = brokers.broker(1);
            ManagedChannel first = connect(broker);
            metadata(first);
            metadata(connect(broker));
            StatusRuntimeException error = assertThrows(StatusRuntimeException.class, () -> metadata(connect(broker)));
            assertTrue(String.valueOf(error.getMessage()).contains("raise max.connections"), error.getMessage());
            metadata(first);
            first.shutdownNow();
            Awaitility.await("a free connection slot")
                    .ignoreExceptions()
                    .until(() -> !metadata(connect(broker)).getClusterId().isEmpty());
        }
    }

    @Test
    void rejectsOversizedRequests() throws Exception {
        try (LocalBrokers brokers = new LocalBrokers(directory, 1, 1)) {
            brokers.start(1);
            ManagedChannel channel = connect(brokers.broker(1));
            StatusRuntimeException error =
                    assertThrows(StatusRuntimeException.class, () -> metadata(channel, "x".repeat(2 << 20)));
            assertEquals(Status.Code.INVALID_ARGUMENT, error.getStatus().getCode());
            assertTrue(String.valueOf(error.getMessage()).contains("is larger than 1048576"), error.getMessage());
            metadata(channel);
        }
    }
}
