package dev.balsa.broker.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.balsa.broker.grpc.protocol.CallOrigin;
import dev.balsa.broker.security.access.Principal;
import dev.balsa.broker.testing.TestContext;
import dev.balsa.proto.internal.v1.AutoCreateTopicRequest;
import dev.balsa.proto.internal.v1.ControllerServiceGrpc;
import dev.balsa.proto.v1.TopicServiceGrpc;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import java.nio.file.Path;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The test plays a broker whose clock is behind, and which therefore forwards requests with an expired token. */
@Tag("full")
class ForwardedTokenTest {
    private static final long PAST_MS = 1;
    private static final long FUTURE_MS = Long.MAX_VALUE / 2;

    @Test
    void decidingNodeRejectsAnExpiredToken(@TempDir Path directory) throws Exception {
        try (LocalBrokers brokers = new LocalBrokers(directory, 1, 1)) {
            brokers.start(1);
            BrokerCalls.awaitReady(brokers);
            ManagedChannel peer = NettyChannelBuilder.forAddress("127.0.0.1", brokers.peerPort(1))
                    .usePlaintext()
                    .build();
            try {
                assertEquals(Set.of("AUTHENTICATION_UNAVAILABLE"), create(peer, PAST_MS));
                assertEquals(Set.of(), create(peer, FUTURE_MS));

                var controller = ControllerServiceGrpc.newBlockingStub(peer);
                var request = AutoCreateTopicRequest.newBuilder().setName("auto");
                assertThrows(
                        StatusRuntimeException.class,
                        () -> controller.autoCreateTopic(
                                request.setExpiresAtMs(PAST_MS).build()));
                assertNull(brokers.broker(1).image().topic("auto"));
                var _ = controller.autoCreateTopic(
                        request.setExpiresAtMs(FUTURE_MS).build());
                assertNotNull(brokers.broker(1).image().topic("auto"));
            } finally {
                peer.shutdownNow();
            }
        }
    }

    private static Set<String> create(Channel peer, long expiresAtMs) {
        var client = TestContext.forwarded(Principal.user("a").expiringAt(expiresAtMs));
        var call = new RecordedCall<>(
                ClientInterceptors.intercept(peer, CallOrigin.onBehalfOf(client)),
                TopicServiceGrpc.getCreateTopicMethod(),
                new Metadata());
        call.send("name: 'forwarded'");
        call.halfClose();
        return call.errors();
    }
}
