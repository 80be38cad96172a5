package dev.balsa.chaos.nemesis;

import dev.balsa.chaos.lab.BrokerHost;
import dev.balsa.chaos.lab.LabCluster;
import dev.balsa.chaos.net.NetworkLab.Connection;
import dev.balsa.chaos.plan.Fault;
import dev.balsa.chaos.plan.FaultKind;
import dev.balsa.chaos.plan.Parameter;
import dev.balsa.chaos.plan.PlannedFault;
import dev.balsa.log.LogStoreSettings;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Finds out whether faults have reached their brokers, from the counters of the operating system and not from the
 * brokers' own reports. Those counters do not tell overlapping faults apart. Thread-safe.
 */
public final class FaultEffects {
    /** A broker deletes its reserve file when its disk is full, and accepts no writes until this much is free. */
    private static final long FULL_DISK_BYTES = LogStoreSettings.DEFAULT.reserveBytes();

    private final LabCluster cluster;
    private final Set<Integer> watched;
    private final Set<FaultKind> effective = ConcurrentHashMap.newKeySet();

    /** The observation of one fault. */
    interface Watch {
        /** Call before the fault is healed. */
        void end() throws IOException;
    }

    private interface Evidence {
        boolean exists() throws IOException;
    }

    private interface Counter {
        long read() throws IOException;
    }

    /** @param watched the ids of the faults to observe */
    public FaultEffects(LabCluster cluster, Set<Integer> watched) {
        this.cluster = cluster;
        this.watched = Set.copyOf(watched);
    }

    /** Returns the kinds of the watched faults that have had an effect. */
    public Set<FaultKind> effectiveKinds() {
        return Set.copyOf(effective);
    }

    /** Call before the fault is injected into these brokers. */
    Watch watch(PlannedFault planned, List<Integer> brokers) throws IOException {
        if (!watched.contains(planned.id())) {
            return () -> {};
        }
        Fault fault = planned.fault();
        if (fault.kind() == FaultKind.CRASH_CLIENT || fault.kind() == FaultKind.FLOOD) {
            // The harness does these to its own clients.
            return () -> effective.add(fault.kind());
        }
        List<Evidence> candidates = new ArrayList<>();
        for (int broker : brokers) {
            if (cluster.host(broker).pid() != null) {
                candidates.add(evidence(fault, cluster.host(broker)));
            }
        }
        return () -> {
            for (Evidence evidence : candidates) {
                if (evidence.exists()) {
                    effective.add(fault.kind());
                    return;
                }
            }
        };
    }

    private Evidence evidence(Fault fault, BrokerHost host) throws IOException {
        return switch (fault.kind()) {
            case RESET -> closesConnection(host.id());
            // The target of a bridge is the one broker whose packets all pass.
            case BRIDGE ->
                rises(() -> affectedPackets(host.id() % cluster.hosts().size() + 1));
            case DISK_ERROR, SYNC_ERROR, SLOW_SYNC, CLOCK_JUMP, CLOCK_DRIFT -> rises(host.faults()::affectedCalls);
            case DISK_FULL -> () -> host.disk().freeBytes() < FULL_DISK_BYTES;
            case CPU_LIMIT -> rises(host.limits()::throttledPeriods);
            case MEMORY_LIMIT -> {
                boolean isExceeded = host.limits().usedBytes() > (long) fault.get(Parameter.SIZE_MEBIBYTES) << 20;
                yield () -> isExceeded;
            }
            default -> rises(fault.kind().isNetwork() ? () -> affectedPackets(host.id()) : host::disruptions);
        };
    }

    private long affectedPackets(int broker) throws IOException {
        return cluster.network().affectedPackets(broker);
    }

    private Evidence closesConnection(int broker) throws IOException {
        List<Connection> before = cluster.network().connections(broker);
        return () -> {
            List<Connection> after = cluster.network().connections(broker);
            return before.stream().anyMatch(old -> after.stream().noneMatch(old::isSameAs));
        };
    }

    private static Evidence rises(Counter counter) throws IOException {
        long before = counter.read();
        return () -> counter.read() > before;
    }
}
