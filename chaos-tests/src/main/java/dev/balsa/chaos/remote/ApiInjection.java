package dev.balsa.chaos.remote;

import dev.balsa.chaos.nemesis.Injection;
import dev.balsa.chaos.net.Undo;
import dev.balsa.chaos.plan.Fault;
import dev.balsa.chaos.plan.FaultKind;
import dev.balsa.chaos.plan.Parameter;
import dev.balsa.proto.fault.v1alpha1.ActiveFault;
import dev.balsa.proto.fault.v1alpha1.DropMessages.Direction;
import java.io.IOException;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;

/**
 * Injects planned faults through the brokers' fault API. Each is leased for its planned duration, so it expires even if
 * this process dies.
 */
public final class ApiInjection implements Injection {
    /** The faults the API supports that the cluster must tolerate and that need no process restart. */
    public static final Set<FaultKind> KINDS = Set.copyOf(EnumSet.of(
            FaultKind.PAUSE,
            FaultKind.CUT,
            FaultKind.ONE_WAY_CUT,
            FaultKind.LOSS,
            FaultKind.DELAY,
            FaultKind.DISK_FULL,
            FaultKind.SLOW_SYNC,
            FaultKind.CLOCK_JUMP,
            FaultKind.CRASH_CLIENT));

    private final FaultApi api;

    public ApiInjection(FaultApi api) {
        this.api = api;
    }

    @Override
    public Undo inject(int id, Fault fault, long durationMs, List<Integer> brokers) throws IOException {
        dev.balsa.proto.fault.v1alpha1.Fault message = message(fault);
        Map<Integer, Long> leases = new TreeMap<>();
        for (int broker : brokers) {
            try {
                ActiveFault active = api.inject(broker, message, Math.max(1, durationMs));
                leases.put(broker, active.getId());
            } catch (FaultApi.FaultApiException e) {
                throw new IOException("fault " + id + ": " + e.getMessage(), e);
            }
        }
        return () -> heal(leases);
    }

    /** An unreachable broker does not keep the others from being healed. */
    private void heal(Map<Integer, Long> leases) throws IOException {
        List<FaultApi.FaultApiException> failures = FaultApi.onEach(leases.keySet(), broker -> {
            var _ = api.heal(broker, List.of(Objects.requireNonNull(leases.get(broker))));
        });
        if (!failures.isEmpty()) {
            throw new IOException(
                    "Failed to heal a fault; it may stay active until its lease expires: "
                            + failures.getFirst().getMessage(),
                    failures.getFirst());
        }
    }

    private static dev.balsa.proto.fault.v1alpha1.Fault message(Fault fault) {
        return switch (fault.kind()) {
            case PAUSE -> BrokerFaults.pause();
            case CUT -> BrokerFaults.dropMessages();
            case ONE_WAY_CUT ->
                BrokerFaults.dropMessages(
                        100, fault.is(Parameter.INBOUND) ? Direction.DIRECTION_IN : Direction.DIRECTION_OUT, List.of());
            case LOSS -> BrokerFaults.dropMessages(fault.get(Parameter.PERCENT), Direction.DIRECTION_BOTH, List.of());
            // Jitter would reorder messages, which the peer transport never does.
            case DELAY -> BrokerFaults.delayMessages(Duration.ofMillis(fault.get(Parameter.DELAY_MS)), List.of());
            case SLOW_SYNC -> BrokerFaults.delaySyncs(Duration.ofMillis(fault.get(Parameter.DELAY_MS)));
            case DISK_FULL -> BrokerFaults.fillDisk();
            case CLOCK_JUMP -> BrokerFaults.offsetClock(Duration.ofMillis(fault.get(Parameter.JUMP_MS)));
            default ->
                throw new UnsupportedOperationException(
                        fault.kind().text() + " cannot be injected through the fault API");
        };
    }
}
