package dev.balsa.broker.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.proto.v1.CloseConnectionsRequest;
import dev.balsa.proto.v1.CloseConnectionsResponse;
import dev.balsa.proto.v1.GetMetadataRequest;
import dev.balsa.proto.v1.GetMetadataResponse;
import dev.balsa.proto.v1.InitProducerRequest;
import dev.balsa.proto.v1.MetadataServiceGrpc;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import dev.balsa.proto.v1.SecurityServiceGrpc;
import io.grpc.ConnectivityState;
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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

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

    private static long initProducer(ManagedChannel channel) {
        return ProduceServiceGrpc.newBlockingStub(channel)
                .withDeadlineAfter(20, TimeUnit.SECONDS)
                .initProducer(InitProducerRequest.getDefaultInstance())
                .getProducerId();
    }

    @ParameterizedTest
    @ValueSource(strings = {"max.connections", "listener.name.grpc.max.connections"})
    void rejectsExcessConnectionsWithReasonButServesTheOperator(String option) throws Exception {
        try (LocalBrokers brokers = new LocalBrokers(directory, 1, 1).option(option, "2")) {
            brokers.start(1);
            Broker broker = brokers.broker(1);
            ManagedChannel first = connect(broker);
            Awaitility.await("a controller").ignoreExceptions().until(() -> initProducer(first) >= 0);
            metadata(connect(broker));

            StatusRuntimeException error =
                    assertThrows(StatusRuntimeException.class, () -> initProducer(connect(broker)));

            assertTrue(String.valueOf(error.getMessage()).contains("raise max.connections"), error.getMessage());
            metadata(first);
            metadata(connect(broker));
            first.shutdownNow();
            Awaitility.await("a free connection slot")
                    .ignoreExceptions()
                    .until(() -> initProducer(connect(broker)) >= 0);
        }
    }

    @Test
    void administratorClosesTheConnectionsOfAnAddressOnAllBrokers() throws Exception {
        try (LocalBrokers brokers = new LocalBrokers(directory, 2, 1)) {
            brokers.start(1);
            brokers.start(2);
            List<ManagedChannel> clients = List.of(connect(brokers.broker(1)), connect(brokers.broker(2)));
            for (ManagedChannel client : clients) {
                Awaitility.await().until(() -> metadata(client).getBrokersCount() == 2);
            }
            var admin = SecurityServiceGrpc.newBlockingStub(connect(brokers.broker(1)));
            CloseConnectionsRequest.Builder request = CloseConnectionsRequest.newBuilder();
            assertThrows(StatusRuntimeException.class, () -> admin.closeConnections(request.build()));
            assertEquals(
                    CloseConnectionsResponse.getDefaultInstance(),
                    admin.closeConnections(request.setHost("127.0.0.2").build()));

            CloseConnectionsResponse closed =
                    admin.closeConnections(request.setHost("127.0.0.1").build());

            assertEquals(2, closed.getConnections());
            assertEquals(List.of(), closed.getMissingBrokersList());
            for (ManagedChannel client : clients) {
                Awaitility.await().until(() -> client.getState(false) != ConnectivityState.READY);
            }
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
