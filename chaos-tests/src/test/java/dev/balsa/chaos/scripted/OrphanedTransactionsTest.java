package dev.balsa.chaos.scripted;

import static dev.balsa.chaos.simulated.BlockingClient.partition;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.broker.coverage.RareBranch;
import dev.balsa.chaos.simulated.ScriptedCluster;
import dev.balsa.proto.v1.FindCoordinatorRequest;
import dev.balsa.proto.v1.FindTransactionCoordinatorRequest;
import dev.balsa.proto.v1.GroupServiceGrpc;
import dev.balsa.proto.v1.TopicPartition;
import dev.balsa.proto.v1.TransactionalProducer;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class OrphanedTransactionsTest {
    private final ScriptedCluster cluster = new ScriptedCluster(3, 3)
            .option("offsets.topic.replication.factor", "1")
            .option("offsets.topic.num.partitions", "3")
            .option("transaction.state.log.num.partitions", "3")
            .startAll();
    private final TransactionalClient client = new TransactionalClient(cluster, 1);

    @Test
    void recoveryAbortsOnlyTheTransactionsWhoseCoordinatorIsLost() {
        cluster.via(1).createTopic("t", 2, 3);
        String group = firstName(name -> groupCoordinator(name) == 1);
        TransactionalProducer surviving = begin(1, group, partition("t", 0));
        begin(2, group, partition("t", 1));
        cluster.awaitHealthy();

        cluster.kill(2, 3);
        cluster.via(1).recover(2, 3);

        assertEquals(List.of(), client.readCommitted(partition("t", 1)));
        assertEquals(-1, client.stableOffset(group, partition("t", 1)));
        cluster.assertReached(RareBranch.ORPHANED_TRANSACTION_ABORTED);
        client.end(surviving, true);
        assertEquals(List.of("v"), client.readCommitted(partition("t", 0)));
        assertEquals(1, client.stableOffset(group, partition("t", 0)));
    }

    /** Begins a transaction that this broker coordinates, with one record and one offset. */
    private TransactionalProducer begin(int coordinator, String group, TopicPartition target) {
        TransactionalProducer transaction = client.init(firstName(name -> transactionCoordinator(name) == coordinator));
        client.produce(transaction, "v", target);
        client.commitOffset(transaction, group, target, 1);
        return transaction;
    }

    private int groupCoordinator(String group) {
        var request = FindCoordinatorRequest.newBuilder().setGroup(group).build();
        var groups = GroupServiceGrpc.newBlockingStub(cluster.via(1).channel());
        return client.retry(() -> groups.findCoordinator(request))
                .getCoordinator()
                .getLeaderId();
    }

    private int transactionCoordinator(String id) {
        var request = FindTransactionCoordinatorRequest.newBuilder()
                .setTransactionalId(id)
                .build();
        return client.retry(() -> client.service().findTransactionCoordinator(request))
                .getCoordinator()
                .getLeaderId();
    }

    private static String firstName(Predicate<String> condition) {
        return IntStream.range(0, 100)
                .mapToObj(i -> "name-" + i)
                .filter(condition)
                .findFirst()
                .orElseThrow();
    }
}
