package dev.balsa.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.common.net.GrpcChannels;
import dev.balsa.proto.fault.v1alpha1.DelaySyncs;
import dev.balsa.proto.fault.v1alpha1.Fault;
import dev.balsa.proto.fault.v1alpha1.FaultServiceGrpc;
import dev.balsa.proto.fault.v1alpha1.InjectFaultRequest;
import dev.balsa.proto.fault.v1alpha1.KillSelf;
import dev.balsa.proto.fault.v1alpha1.ListFaultsRequest;
import io.grpc.ManagedChannel;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Faults of brokers, which here share one JVM. */
@Tag("full")
class BrokerFaultsTest extends SharedCluster {
    private int leader() {
        return kit.call("GET", "/broker?topic=orders", "").get("broker").getAsInt();
    }

    @ParameterizedTest
    @CsvSource({"kill, down", "stop, down", "pause, paused"})
    void faultStrikesTheLeaderUntilItIsHealed(String fault, String state) throws Exception {
        try (var writer = Listener.KAFKA.writer(kit, "request.timeout.ms=2000")) {
            writer.send("orders", "o-1");
            int leader = leader();
            assertEquals(
                    leader,
                    kit.fault("'do': '" + fault + "', 'topic': 'orders'")
                            .get("broker")
                            .getAsInt());
            assertEquals(state, kit.states().get(leader - 1));
            writer.send("orders", "o-2");
            assertNotEquals(leader, leader());
            kit.assertFindings("'sent': ['o-1', 'o-2']");
        }
        kit.post("/heal", "");
        assertEquals(List.of("running", "running", "running"), kit.states());
    }

    @Test
    void evidenceOutlivesTheBrokerThatGaveIt() throws Exception {
        kit.rule("'on': 'produce', 'do': 'kill_broker', 'applied': true");
        try (var writer = Listener.KAFKA.writer(kit, "enable.idempotence=false")) {
            writer.send("orders", "o-1");
        }
        assertTrue(kit.states().contains("down"));
        Control.assertContains(kit.assertFindings("", "duplicated"), "kill_broker");
    }

    @Test
    void movesAndRollingRestartKeepAllRecords() throws Exception {
        try (var writer = Listener.GRPC.writer(kit)) {
            writer.send("orders", "o-1");
            int first = leader();
            assertNotEquals(
                    first,
                    kit.fault("'do': 'move_leader', 'topic': 'orders'")
                            .get("broker")
                            .getAsInt());
            kit.fault("'do': 'move_leader', 'topic': 'orders', 'to': " + first);
            assertEquals(first, leader());
            kit.fault("'do': 'rolling_restart'");
            writer.send("orders", "o-2");
        }
        assertEquals(List.of("o-1", "o-2"), kit.values("orders"));
    }

    @Test
    void healReachesALiveBrokerBesideADeadAndAPausedOne() {
        ManagedChannel channel =
                GrpcChannels.builder(kit.addresses.grpc().split(",")[2]).build();
        try {
            var faults = FaultServiceGrpc.newBlockingStub(channel);
            var _ = faults.injectFault(InjectFaultRequest.newBuilder()
                    .setFault(Fault.newBuilder()
                            .setDelaySyncs(DelaySyncs.newBuilder().setDelayMs(5)))
                    .setLeaseMs(600_000)
                    .build());
            kit.fault("'do': 'kill', 'broker': 1");
            kit.fault("'do': 'pause', 'broker': 2");
            kit.post("/heal", "");
            assertEquals(
                    0, faults.listFaults(ListFaultsRequest.getDefaultInstance()).getFaultsCount());

            // The broker's own way to die must not end the other brokers or the control API.
            var _ = faults.injectFault(InjectFaultRequest.newBuilder()
                    .setFault(Fault.newBuilder().setKillSelf(KillSelf.getDefaultInstance()))
                    .setLeaseMs(1)
                    .build());
            Awaitility.await().until(() -> kit.states().equals(List.of("running", "running", "down")));
        } finally {
            channel.shutdownNow();
        }
    }

    @Test
    void resetRevivesAClusterWithoutBrokers() {
        for (int broker = 1; broker <= 3; broker++) {
            kit.fault("'do': 'kill', 'broker': " + broker);
        }
        kit.post("/reset", "");
        kit.post("/topics", "{'name': 'orders', 'replication_factor': 3}");
    }
}
