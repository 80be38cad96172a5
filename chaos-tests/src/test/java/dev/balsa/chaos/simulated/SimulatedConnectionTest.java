package dev.balsa.chaos.simulated;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.simulation.engine.EventQueue;
import dev.balsa.simulation.engine.Trace;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A simulated connection fails at the time a real TCP connection would. */
class SimulatedConnectionTest {
    private static final int CLIENT_HOST = 101;
    private static final int SERVER_HOST = 1;
    private static final long KEEP_ALIVE_US = 25_000_000;

    private final EventQueue queue = new EventQueue(10_000);
    private final SimulatedNetwork network = new SimulatedNetwork(SimulatedWorld.of(1, queue, new Trace(queue, null)));
    private final SimulatedProcess client = SimulatedProcess.plain(queue, CLIENT_HOST);
    private final SimulatedProcess server = SimulatedProcess.plain(queue, SERVER_HOST);
    private final SimulatedConnection connection = new SimulatedConnection(network, client, server, KEEP_ALIVE_US);
    private final List<String> arrived = new ArrayList<>();
    private final List<Status> lost = new ArrayList<>();

    private void advance(long us) {
        queue.runUntil(queue.nowUs() + us);
    }

    private void losePower() {
        connection.addClientEnd(lost::add);
        server.die();
        network.onPowerLost(SERVER_HOST);
        connection.toServer(() -> arrived.add("too late"));
        advance(2_000_000);
        assertTrue(lost.isEmpty(), lost::toString);
    }

    @Test
    void connectionsShareTheRateOfTheirLink() {
        network.link(CLIENT_HOST, SERVER_HOST).bottleneck().addLimit(/* kilobitsPerSecond= */ 800);
        SimulatedConnection other = new SimulatedConnection(network, client, server, KEEP_ALIVE_US);
        connection.toServer(300_000, () -> arrived.add("large"));
        connection.toServer(() -> arrived.add("behind"));
        other.toServer(100_000, () -> arrived.add("beside"));
        advance(1_950_000);
        assertEquals(List.of(), arrived);
        advance(100_000);
        assertEquals(List.of("beside"), arrived);
        advance(1_900_000);
        assertEquals(List.of("beside"), arrived);
        advance(100_000);
        assertEquals(List.of("beside", "large", "behind"), arrived);
    }

    @Test
    void rebootedMachineResetsOldConnections() {
        losePower();
        network.onPowerRestored(SERVER_HOST);
        advance(1_000_000);
        assertEquals(1, lost.size());
        assertFalse(connection.isOpen());
        assertTrue(arrived.isEmpty());
    }

    @Test
    void powerLossIsDetectedOnlyByKeepAlive() {
        losePower();
        advance(KEEP_ALIVE_US - 3_000_000);
        assertTrue(lost.isEmpty(), lost::toString);
        advance(2_000_000);
        assertEquals(1, lost.size());
    }

    @Test
    void stalledMessagesArriveInOrderAfterHealing() {
        network.cut(CLIENT_HOST, SERVER_HOST);
        connection.toServer(() -> arrived.add("first"));
        connection.toServer(() -> arrived.add("second"));
        advance(1_000_000);
        assertTrue(arrived.isEmpty());
        network.heal(CLIENT_HOST, SERVER_HOST);
        connection.toServer(() -> arrived.add("third"));
        advance(1_000_000);
        assertEquals(List.of("first", "second", "third"), arrived);
        assertTrue(connection.isOpen());
    }
}
