package dev.balsa.broker.server;

import static dev.balsa.broker.server.BrokerCalls.target;
import static dev.balsa.broker.server.TransactionCalls.eventually;
import static dev.balsa.broker.server.TransactionCalls.retry;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.proto.v1.FindCoordinatorRequest;
import dev.balsa.proto.v1.FindTransactionCoordinatorRequest;
import dev.balsa.proto.v1.GroupServiceGrpc;
import dev.balsa.proto.v1.TransactionalProducer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("full")
class OrphanedTransactionsTest {
    @Test
    void recoveryAbortsOnlyTheTransactionsWhoseCoordinatorIsLost(@TempDir Path directory) throws Exception {
        try (LocalBrokers brokers = new LocalBrokers(directory, 3, 3)
                        .option("offsets.topic.replication.factor", "1")
                        .option("offsets.topic.num.partitions", "3")
                        .option("transaction.state.log.num.partitions", "3");
                BalsaAdmin admin = new BalsaAdmin(Map.of("bootstrap.servers", "127.0.0.1:" + brokers.clientPort(1)))) {
            for (int id = 1; id <= 3; id++) {
                brokers.start(id);
            }
            BrokerCalls.awaitReady(brokers);
            BrokerCalls.create(brokers, 1, "t", 2, 3);
            TransactionCalls client = new TransactionCalls(brokers, 1);
            String group = first(name -> retry(() -> GroupServiceGrpc.newBlockingStub(brokers.channel(1))
                                    .findCoordinator(FindCoordinatorRequest.newBuilder()
                                            .setGroup(name)
                                            .build()))
                            .getCoordinator()
                            .getLeaderId()
                    == 1);
            List<TransactionalProducer> transactions = new ArrayList<>();
            for (int partition = 0; partition < 2; partition++) {
                int coordinator = partition + 1;
                String id = first(name -> coordinator(client, name) == coordinator);
                transactions.add(client.init(id, 600_000));
                client.produce(transactions.getLast(), "v", target("t", partition));
                client.commitOffset(transactions.getLast(), group, target("t", partition), 1);
            }
            eventually(() -> BrokerCalls.cluster(brokers, 1).getHealthy());

            brokers.kill(2);
            brokers.kill(3);
            eventually(() -> admin.maintenance().advanceRecovery(List.of(2, 3)).complete());

            assertEquals(List.of(), client.readCommitted(target("t", 1)));
            assertEquals(-1, client.stableOffset(group, target("t", 1)));
            client.end(transactions.getFirst(), true);
            assertEquals(List.of("v"), client.readCommitted(target("t", 0)));
            assertEquals(1, client.stableOffset(group, target("t", 0)));
        }
    }

    private static int coordinator(TransactionCalls client, String id) {
        return retry(() -> client.service()
                        .findTransactionCoordinator(FindTransactionCoordinatorRequest.newBuilder()
                                .setTransactionalId(id)
                                .build()))
                .getCoordinator()
                .getLeaderId();
    }

    private static String first(Predicate<String> condition) {
        return IntStream.range(0, 100)
                .mapToObj(i -> "name-" + i)
                .filter(condition)
                .findFirst()
                .orElseThrow();
    }
}
