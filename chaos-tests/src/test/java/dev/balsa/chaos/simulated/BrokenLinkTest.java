package dev.balsa.chaos.simulated;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.history.History;
import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.HistoryLine;
import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import dev.balsa.chaos.plan.Fault;
import dev.balsa.chaos.plan.FaultKind;
import dev.balsa.chaos.plan.Feature;
import dev.balsa.chaos.plan.Plan;
import dev.balsa.chaos.plan.PlannedFault;
import dev.balsa.chaos.plan.Target;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Two of three brokers cannot reach each other. Every Raft group keeps a majority, so transactions must go on. */
class BrokenLinkTest {
    private static final long FAULT_MS = 20_000;

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void stableOffsetsKeepAdvancing(int connectedBroker) throws IOException {
        var bridge = new PlannedFault(1, 0, FAULT_MS, Fault.of(FaultKind.BRIDGE), new Target.Broker(connectedBroker));
        SimulatedResult result = SimulatedRun.run(
                1,
                SimulatedOptions.only(Feature.TRANSACTIONS)
                        .withBrokers(3)
                        .withPlan(new Plan(0, FAULT_MS, List.of(bridge))));
        assertTrue(result.passed(), result::toString);

        StableOffsets offsets = new StableOffsets();
        result.history().forEach(offsets);
        assertEquals(Set.of("orders-0", "orders-1"), offsets.advancedLate, result::toString);
    }

    /** Finds the partitions whose last stable offset advances in the last quarter of the fault. */
    private static final class StableOffsets implements History.Sink {
        final Set<String> advancedLate = new TreeSet<>();
        private final Map<Long, String> requests = new HashMap<>();
        private final Map<String, Long> highest = new HashMap<>();
        private long beganNs = Long.MAX_VALUE;

        @Override
        public void line(HistoryLine line) {
            switch (line.event()) {
                case HistoryEvent.Fault fault
                when fault.phase() == HistoryEvent.FaultPhase.BEGIN -> beganNs = line.timeNs();
                case HistoryEvent.Invoked(var _, long operation, Request.Stable(String partition)) ->
                    requests.put(operation, partition);
                case HistoryEvent.Succeeded(var _, long operation, var _, Response.EndOffset(long offset))
                when requests.containsKey(operation) -> observe(requests.remove(operation), offset, line.timeNs());
                default -> {}
            }
        }

        private void observe(String partition, long offset, long timeNs) {
            long before = highest.getOrDefault(partition, offset);
            highest.put(partition, Math.max(before, offset));
            long elapsedMs = (timeNs - beganNs) / 1_000_000;
            if (offset > before && elapsedMs > FAULT_MS * 3 / 4 && elapsedMs < FAULT_MS) {
                advancedLate.add(partition);
            }
        }
    }
}
