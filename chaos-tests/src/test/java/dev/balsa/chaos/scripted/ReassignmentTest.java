package dev.balsa.chaos.scripted;

import static dev.balsa.chaos.simulated.BlockingClient.partition;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.simulated.ScriptedCluster;
import dev.balsa.proto.v1.LeaderHint;
import dev.balsa.proto.v1.PartitionMetadata;
import dev.balsa.proto.v1.PartitionServiceGrpc;
import dev.balsa.proto.v1.ReassignPartitionRequest;
import dev.balsa.proto.v1.TransferLeadershipRequest;
import dev.balsa.proto.v1.TransferLeadershipResponse;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Reassignment and leadership transfer of partitions that are in use. */
class ReassignmentTest {
    private static final String DIRECTORY = "topics/t-0";

    private ScriptedCluster cluster;

    private void start(int size, int controllers) {
        cluster = new ScriptedCluster(size, controllers).startAll();
        cluster.via(1).createTopic("t", 1, 3);
        cluster.via(1).produce("t", 0, "first");
        cluster.awaitHealthy();
    }

    @Test
    void reassignsLeaderReplicaUnderLoad() {
        start(4, 3);
        int leader = cluster.via(1).leader("t", 0);
        List<Integer> before = cluster.via(1).metadata("t", 0).getReplicasList();
        int newcomer = cluster.running().stream()
                .filter(id -> !before.contains(id))
                .findFirst()
                .orElseThrow();
        List<Integer> after = new ArrayList<>(before);
        after.remove((Integer) leader);
        after.add(newcomer);
        cluster.await(
                "the leader has written a segment", () -> cluster.broker(leader).hasFile(DIRECTORY));

        var _ = partitions(newcomer)
                .reassignPartition(ReassignPartitionRequest.newBuilder()
                        .setTarget(partition("t", 0))
                        .addAllReplicas(after)
                        .build());
        List<String> written = new ArrayList<>(List.of("first"));
        do {
            assertTrue(written.size() < 10_000, "The reassignment does not complete under load");
            written.add("v" + written.size());
            cluster.via(after.getFirst()).produce("t", 0, written.getLast());
        } while (!isAssigned(leader, after));
        written.add("last");
        cluster.via(leader).produce("t", 0, "last");

        // A write that is retried across the change of leader may be there twice.
        assertEquals(
                written,
                cluster.via(newcomer).values("t", 0).stream().distinct().toList());
        assertNotEquals(leader, cluster.via(newcomer).leader("t", 0));
        cluster.await(
                "the old replica is deleted",
                () -> cluster.via(leader).replicas("t").isEmpty()
                        && !cluster.broker(leader).hasFile(DIRECTORY));
        assertEquals(1, cluster.via(newcomer).replicas("t").size());
    }

    @Test
    void replicaThatWasRemovedWhileItsBrokerWasDownIsDeleted() {
        start(3, 1);
        cluster.await(
                "the replica has written a segment", () -> cluster.broker(3).hasFile(DIRECTORY));
        cluster.kill(3);
        cluster.via(1).reassign("t", 0, List.of(2));
        // A new leader does not know the former members.
        cluster.kill(2);
        cluster.start(2);

        cluster.start(3);

        cluster.await("the replica is deleted", () -> !cluster.broker(3).hasFile(DIRECTORY));
    }

    @Test
    void transfersLeadership() {
        start(3, 3);
        int leader = cluster.via(1).leader("t", 0);
        int next = leader % 3 + 1;

        int term = transfer(next, next).getLeaderEpoch();

        cluster.await("the old leader knows the new one", () -> {
            LeaderHint known = cluster.via(leader).metadata("t", 0).getLeader();
            return known.getLeaderId() == next && known.getLeaderEpoch() >= term;
        });
        cluster.via(leader).produce("t", 0, "second");
        assertEquals(List.of("first", "second"), cluster.via(leader).values("t", 0));
        StatusRuntimeException error = assertThrows(StatusRuntimeException.class, () -> transfer(1, 9));
        assertEquals(Status.Code.NOT_FOUND, error.getStatus().getCode());
    }

    private boolean isAssigned(int via, List<Integer> replicas) {
        PartitionMetadata known = cluster.via(via).metadata("t", 0);
        return known.getReplicasList().equals(replicas) && known.getTargetReplicasCount() == 0;
    }

    private TransferLeadershipResponse transfer(int via, int to) {
        return partitions(via)
                .transferLeadership(TransferLeadershipRequest.newBuilder()
                        .setTarget(partition("t", 0))
                        .setToBroker(to)
                        .build());
    }

    private PartitionServiceGrpc.PartitionServiceBlockingStub partitions(int via) {
        return PartitionServiceGrpc.newBlockingStub(cluster.via(via).channel());
    }
}
