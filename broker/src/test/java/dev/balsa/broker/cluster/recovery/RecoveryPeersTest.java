package dev.balsa.broker.cluster.recovery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.error.Futures;
import dev.balsa.broker.grpc.PeerNetworkFixture;
import dev.balsa.broker.metadata.Ids;
import dev.balsa.broker.peer.PeerHandlers;
import dev.balsa.broker.peer.VerifiedDirectories;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.internal.v1.InspectBrokerResponse;
import dev.balsa.proto.internal.v1.RecoveryServiceGrpc;
import dev.balsa.raft.ReplicaId;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class RecoveryPeersTest implements VerifiedDirectories {
    private static final long START_ID = 7;

    private final PeerNetworkFixture network = new PeerNetworkFixture();
    private final RecoveryPeers peers = new RecoveryPeers(1, network.calls, this);

    @AfterEach
    void close() {
        network.close();
    }

    @Test
    void brokerIsLostIfItIsUnreachableOrAnotherHasItsAddress() throws IOException {
        network.addAddress(3);
        network.start("other", 4, handlers -> serve(handlers, 4, START_ID));
        network.start(PeerNetworkFixture.CLUSTER, 5, handlers -> serve(handlers, 6, START_ID));
        network.start(PeerNetworkFixture.CLUSTER, 6, handlers -> serve(handlers, 6, START_ID));

        for (int brokerId = 2; brokerId <= 5; brokerId++) {
            assertEquals(Optional.empty(), peers.inspect(brokerId).join(), "broker " + brokerId);
        }
        assertTrue(peers.inspect(6).join().isPresent());
    }

    @Test
    void brokerThatIsStartingOrNotVerifiedIsNotLost() throws IOException {
        network.start(PeerNetworkFixture.CLUSTER, 2, _ -> {});
        network.start(PeerNetworkFixture.CLUSTER, 3, handlers -> serve(handlers, 3, START_ID + 1));

        for (int brokerId : List.of(2, 3)) {
            Throwable thrown = assertThrows(CompletionException.class, peers.inspect(brokerId)::join);
            assertEquals(ErrorReason.NO_LEADER, Futures.failure(thrown).reason());
        }
    }

    @Test
    void brokerDoesNotVerifyItself() {
        serve(network.local, 1, START_ID + 1);

        assertTrue(peers.inspect(1).join().isPresent());
    }

    private static void serve(PeerHandlers handlers, int brokerId, long startId) {
        var response = InspectBrokerResponse.newBuilder()
                .setDirectory(Ids.toMessage(new ReplicaId(brokerId, new UUID(0, brokerId))))
                .setStartId(startId)
                .build();
        handlers.add(
                RecoveryServiceGrpc.getInspectBrokerMethod(), (_, _) -> CompletableFuture.completedFuture(response));
    }

    @Override
    public boolean isAdmitted(int nodeId, long startId) {
        return startId == START_ID;
    }

    @Override
    public boolean isFenced(ReplicaId directory) {
        return false;
    }
}
