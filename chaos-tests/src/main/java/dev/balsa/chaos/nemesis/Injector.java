package dev.balsa.chaos.nemesis;

import dev.balsa.chaos.disk.FileCorrupter;
import dev.balsa.chaos.lab.BrokerHost;
import dev.balsa.chaos.lab.LabCluster;
import dev.balsa.chaos.net.NetworkLab;
import dev.balsa.chaos.net.Undo;
import dev.balsa.chaos.plan.Fault;
import dev.balsa.chaos.plan.Parameter;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** Injects faults into the brokers of a lab cluster. Thread-safe; faults may overlap, even on one broker. */
final class Injector implements Injection {
    private final LabCluster cluster;
    private final Downtime downtime;
    private final long seed;

    /** @param seed seeds a fault's own random choices, such as which bits to flip */
    Injector(LabCluster cluster, Downtime downtime, long seed) {
        this.cluster = cluster;
        this.seed = seed;
        this.downtime = downtime;
        cluster.hosts().forEach(host -> host.setOperator(downtime));
    }

    @Override
    public Undo inject(int id, Fault fault, long durationMs, List<Integer> ids)
            throws IOException, InterruptedException {
        if (fault.kind().isNetwork()) {
            return new NetworkInjector(cluster.network(), List.of(NetworkLab.CLIENTS)).inject(fault, ids);
        }
        List<BrokerHost> hosts = ids.stream().map(cluster::host).toList();
        return switch (fault.kind()) {
            case KILL -> takeDown(hosts, BrokerHost::kill, host -> {});
            case PAUSE -> forEach(hosts, BrokerHost::pause, BrokerHost::resume);
            case RESTART -> takeDown(hosts, BrokerHost::stop, host -> {});
            case ROLLING_RESTART -> rollingRestart(hosts);
            case POWER_CUT ->
                takeDown(hosts, BrokerHost::cutPower, host -> host.disk().restorePower());
            case DISK_FULL ->
                forEach(hosts, host -> host.disk().fill(), host -> host.disk().free());
            case DISK_ERROR ->
                allowingExit(
                        hosts,
                        host -> host.faults().failIo(true),
                        host -> host.faults().failIo(false));
            case SYNC_ERROR ->
                allowingExit(
                        hosts,
                        host -> host.faults().failSyncs(true),
                        host -> host.faults().failSyncs(false));
            case SLOW_SYNC ->
                forEach(
                        hosts,
                        host -> host.faults().slowSyncs(fault.get(Parameter.DELAY_MS)),
                        host -> host.faults().slowSyncs(0));
            case LYING_SYNC ->
                forEach(
                        hosts,
                        host -> host.faults().lieAboutSyncs(true),
                        host -> host.faults().lieAboutSyncs(false));
            case BIT_FLIP -> corrupt(hosts, host -> corrupter(id, host).flipBits(fault.get(Parameter.FLIPS)));
            case TRUNCATE -> corrupt(hosts, host -> corrupter(id, host).truncate(fault.get(Parameter.SIZE_BYTES)));
            case STORE_OUTAGE -> {
                cluster.beginStoreOutage();
                yield cluster::endStoreOutage;
            }
            case CLOCK_JUMP -> setClocks(hosts, fault.get(Parameter.JUMP_MS), 100);
            case CLOCK_DRIFT -> setClocks(hosts, 0, fault.get(Parameter.SPEED_PERCENT));
            case MEMORY_LIMIT ->
                allowingExit(
                        hosts,
                        host -> host.limits().limitMemory((long) fault.get(Parameter.SIZE_MEBIBYTES) << 20),
                        host -> host.limits().removeMemoryLimit());
            case CPU_LIMIT ->
                forEach(
                        hosts,
                        host -> host.limits().limitCpu(fault.get(Parameter.SPEED_PERCENT)),
                        host -> host.limits().removeCpuLimit());
            default ->
                throw new UnsupportedOperationException(fault.kind().text() + " cannot be injected into a broker");
        };
    }

    private interface HostAction {
        void on(BrokerHost host) throws IOException, InterruptedException;
    }

    /** An uninterruptible {@link HostAction}, for healing, which must also work during an abort. */
    private interface Repair {
        void on(BrokerHost host) throws IOException;
    }

    private static Undo forEach(List<BrokerHost> hosts, HostAction action, Repair repair)
            throws IOException, InterruptedException {
        for (BrokerHost host : hosts) {
            action.on(host);
        }
        return () -> {
            for (BrokerHost host : hosts) {
                repair.on(host);
            }
        };
    }

    /** Stops the brokers, and restarts them when the fault is healed. */
    private Undo takeDown(List<BrokerHost> hosts, HostAction end, Repair beforeStart)
            throws IOException, InterruptedException {
        List<BrokerHost> hit = new ArrayList<>();
        for (BrokerHost host : hosts) {
            // An overlapping fault must not cut the power again, or start a broker that the first keeps down.
            if (downtime.begin(host)) {
                hit.add(host);
            }
        }
        atOnce(hit, end);
        return () -> {
            for (BrokerHost host : hosts) {
                if (hit.contains(host)) {
                    beforeStart.on(host);
                }
                downtime.end(host);
            }
        };
    }

    /** Stopping a disk or a process can take seconds, in which the other brokers would elect a leader and sync. */
    private static void atOnce(List<BrokerHost> hosts, HostAction action) throws IOException, InterruptedException {
        try (ExecutorService threads = Executors.newCachedThreadPool()) {
            List<Future<BrokerHost>> actions = hosts.stream()
                    .map(host -> threads.submit(() -> {
                        action.on(host);
                        return host;
                    }))
                    .toList();
            for (Future<BrokerHost> each : actions) {
                each.get();
            }
        } catch (ExecutionException e) {
            throw new IOException("cannot take a broker down: " + e.getCause(), e);
        }
    }

    /** Corrupts files. If the journal is affected, the broker may fail to start and then gets an empty disk. */
    private Undo corrupt(List<BrokerHost> hosts, HostAction corruption) throws IOException, InterruptedException {
        HostAction action = host -> {
            host.kill();
            corruption.on(host);
            host.expectStartupFailure();
        };
        return takeDown(hosts, action, host -> {});
    }

    private static Undo setClocks(List<BrokerHost> hosts, int jumpMs, int speedPercent)
            throws IOException, InterruptedException {
        return forEach(
                hosts,
                host -> host.faults().setClock(jumpMs, speedPercent),
                host -> host.faults().resetClock());
    }

    /** Injects a fault that may make the brokers exit. */
    private Undo allowingExit(List<BrokerHost> hosts, HostAction action, Repair repair)
            throws IOException, InterruptedException {
        hosts.forEach(BrokerHost::beginFatalFault);
        Undo healing = forEach(hosts, action, repair);
        return () -> {
            healing.undo();
            hosts.forEach(BrokerHost::endFatalFault);
            for (BrokerHost host : hosts) {
                downtime.onRestartNeeded(host);
            }
        };
    }

    private Undo rollingRestart(List<BrokerHost> hosts) throws IOException, InterruptedException {
        for (BrokerHost host : hosts) {
            takeDown(List.of(host), BrokerHost::stop, _ -> {}).undo();
            cluster.awaitHealth(LabCluster.START_TIMEOUT);
        }
        return () -> {};
    }

    private FileCorrupter corrupter(int id, BrokerHost host) {
        return new FileCorrupter(host.disk().data(), seed * 31 + id, /* aimsAtLargeFiles= */ cluster.hasFullSegments());
    }
}
