package dev.balsa.broker.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.config.ConfigException;
import dev.balsa.log.io.NioFileIo;
import dev.balsa.proto.v1.AddControllerRequest;
import dev.balsa.proto.v1.ClusterBroker;
import dev.balsa.proto.v1.DecommissionBrokerRequest;
import dev.balsa.proto.v1.GetClusterResponse;
import dev.balsa.proto.v1.MembershipServiceGrpc;
import dev.balsa.proto.v1.RemoveControllerRequest;
import io.grpc.StatusRuntimeException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Replaces every initial controller while all nodes keep their original {@code controller.quorum.voters}. */
@Tag("full")
class ControllerReplacementTest {

    private static final String TOPIC = "kept";

    @TempDir
    private Path directory;

    /** Retries like a client, since the active controller changes. */
    private static void call(
            LocalBrokers brokers, int via, Consumer<MembershipServiceGrpc.MembershipServiceBlockingStub> request) {
        await().ignoreExceptionsInstanceOf(StatusRuntimeException.class)
                .untilAsserted(() -> request.accept(MembershipServiceGrpc.newBlockingStub(brokers.channel(via))
                        .withDeadlineAfter(15, TimeUnit.SECONDS)));
    }

    private static ConditionFactory await() {
        return Awaitility.await().atMost(Duration.ofSeconds(60)).pollDelay(Duration.ZERO);
    }

    private static void awaitHealthy(LocalBrokers brokers, int via, List<Integer> ids, List<Integer> controllers) {
        await().ignoreExceptionsInstanceOf(StatusRuntimeException.class).untilAsserted(() -> {
            GetClusterResponse cluster = BrokerCalls.cluster(brokers, via);
            assertEquals(List.of(), cluster.getProblemsList());
            assertEquals(
                    ids,
                    cluster.getBrokersList().stream().map(ClusterBroker::getId).toList());
            assertEquals(
                    controllers,
                    cluster.getBrokersList().stream()
                            .filter(ClusterBroker::getControllerVoter)
                            .map(ClusterBroker::getId)
                            .toList());
        });
    }

    private static void add(LocalBrokers brokers, int via, int id) {
        call(
                brokers,
                via,
                stub -> stub.addController(
                        AddControllerRequest.newBuilder().setBrokerId(id).build()));
    }

    private static void remove(LocalBrokers brokers, int via, int id) {
        call(
                brokers,
                via,
                stub -> stub.removeController(
                        RemoveControllerRequest.newBuilder().setBrokerId(id).build()));
    }

    private static void decommission(LocalBrokers brokers, int via, int id) {
        call(
                brokers,
                via,
                stub -> stub.decommissionBroker(
                        DecommissionBrokerRequest.newBuilder().setBrokerId(id).build()));
    }

    @Test
    void nodesFindTheClusterAfterAllInitialControllersHaveLeft() throws Exception {
        try (LocalBrokers brokers = new LocalBrokers(directory, 4, 1)) {
            for (int id = 1; id <= 4; id++) {
                brokers.start(id);
            }
            awaitHealthy(brokers, 1, List.of(1, 2, 3, 4), List.of(1));
            BrokerCalls.create(brokers, 1, TOPIC, 1, 1);
            BrokerCalls.produceWithRetry(brokers, 1, TOPIC, 0, "first");

            // Broker 4 misses all changes, so the only controller that it knows is gone when it returns.
            brokers.stop(4);
            add(brokers, 2, 2);
            remove(brokers, 2, 1);
            decommission(brokers, 2, 1);
            await().until(brokers.node(1)::isDecommissioned);
            brokers.stop(1);
            assertThrows(ConfigException.class, () -> brokers.start(1));
            brokers.start(4);
            awaitHealthy(brokers, 4, List.of(2, 3, 4), List.of(2));

            // Broker 4 misses its own removal, and returns believing that it is a voter.
            add(brokers, 2, 3);
            add(brokers, 2, 4);
            awaitHealthy(brokers, 2, List.of(2, 3, 4), List.of(2, 3, 4));
            brokers.kill(4);
            remove(brokers, 2, 4);
            await().until(() -> brokers.broker(2).controllerVoters().size() == 2
                    || brokers.broker(3).controllerVoters().size() == 2);
            brokers.stop(2);
            brokers.stop(3);
            for (int id = 2; id <= 4; id++) {
                brokers.start(id);
            }
            awaitHealthy(brokers, 4, List.of(2, 3, 4), List.of(2, 3));

            // A lost disk, with a configuration that names only the decommissioned node.
            brokers.stop(4);
            brokers.replaceDisk(4);
            brokers.start(4);
            awaitHealthy(brokers, 4, List.of(2, 3, 4), List.of(2, 3));

            // A dead broker learns of its decommission from its peers.
            brokers.kill(4);
            decommission(brokers, 2, 4);
            awaitHealthy(brokers, 2, List.of(2, 3), List.of(2, 3));
            await().until(brokers.launch(4, brokers.options(4), new NioFileIo())::isDecommissioned);
            brokers.stop(4);

            // The id of an initial controller is reused, with the current controllers as its configuration.
            brokers.replaceDisk(1);
            brokers.option(
                            "controller.quorum.voters",
                            "2@127.0.0.1:" + brokers.peerPort(2) + ",3@127.0.0.1:" + brokers.peerPort(3))
                    .start(1);
            awaitHealthy(brokers, 3, List.of(1, 2, 3), List.of(2, 3));
            assertEquals(
                    List.of("first"),
                    BrokerCalls.fetchAll(brokers, 1, TOPIC, 0).stream()
                            .distinct()
                            .toList());
            assertTrue(
                    brokers.fatal().stream().allMatch(reason -> reason.contains("decommissioned")),
                    brokers.fatal()::toString);
        }
    }
}
