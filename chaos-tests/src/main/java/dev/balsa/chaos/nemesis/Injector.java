package dev.balsa.chaos.nemesis;

import dev.balsa.chaos.disk.FileCorrupter;
import dev.balsa.chaos.lab.BrokerHost;
import dev.balsa.chaos.lab.LabCluster;
import dev.balsa.chaos.net.Impairment;
import dev.balsa.chaos.net.NetworkLab;
import dev.balsa.chaos.net.Undo;
import dev.balsa.chaos.plan.Fault;
import dev.balsa.chaos.plan.FaultKind;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/** Injects faults into the brokers of a lab cluster. Thread-safe; faults may overlap, even on one broker. */
final class Injector {
    /** The faults {@link #inject} supports, given network namespaces, loop volumes and a C compiler. */
    static final Set<FaultKind> KINDS = EnumSet.complementOf(EnumSet.of(FaultKind.CRASH_CLIENT));

    private static final long IN_SYNC_TIMEOUT_MS = 60_000;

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

    /**
     * @param id the fault's id in the plan
     * @throws UnsupportedOperationException if the fault is not in {@link #KINDS}
     */
    Healing inject(int id, Fault fault, List<BrokerHost> hosts) throws IOException, InterruptedException {
        List<Integer> ids = hosts.stream().map(BrokerHost::id).toList();

        return switch (fault) {
            case Fault.Kill() -> takeDown(hosts, BrokerHost::kill, host -> {});
            case Fault.Pause() -> forEach(hosts, BrokerHost::pause, BrokerHost::resume);
            case Fault.Restart() -> takeDown(hosts, Injector::stop, host -> {});
            case Fault.RollingRestart() -> rollingRestart(hosts);
            case Fault.Cut() -> undoing(cluster.network().cut(ids, others(ids)));
            case Fault.OneWayCut(boolean isInbound) ->
                undoing(
                        isInbound
                                ? cluster.network().drop(others(ids), ids, 100)
                                : cluster.network().drop(ids, others(ids), 100));
            case Fault.Bridge() -> bridge(ids);
            case Fault.Isolate() -> undoing(cluster.network().cut(ids, allHostsExcept(ids)));
            case Fault.Loss(int percent) -> loss(ids, percent);
            case Fault.Bandwidth(int kilobitsPerSecond) -> bandwidth(ids, kilobitsPerSecond);
            case Fault.Delay(int delayMs, int jitterMs) ->
                undoing(cluster.network().impair(ids, Impairment.delay(delayMs, jitterMs)));
            case Fault.Duplicate(int percent) -> undoing(cluster.network().impair(ids, Impairment.duplicate(percent)));
            case Fault.Reorder(int percent) -> undoing(cluster.network().impair(ids, Impairment.reorder(percent)));
            case Fault.Reset() -> forEach(hosts, host -> cluster.network().resetConnections(host.id()), host -> {});
            case Fault.PowerCut() ->
                takeDown(hosts, BrokerHost::cutPower, host -> host.disk().restorePower());
            case Fault.DiskFull() ->
                forEach(hosts, host -> host.disk().fill(), host -> host.disk().free());
            case Fault.DiskError() ->
                allowingExit(
                        hosts,
                        host -> host.faults().failIo(true),
                        host -> host.faults().failIo(false));
            case Fault.SyncError() ->
                allowingExit(
                        hosts,
                        host -> host.faults().failSyncs(true),
                        host -> host.faults().failSyncs(false));
            case Fault.SlowSync(int delayMs) ->
                forEach(
                        hosts,
                        host -> host.faults().slowSyncs(delayMs),
                        host -> host.faults().slowSyncs(0));
            case Fault.LyingSync() ->
                forEach(
                        hosts,
                        host -> host.faults().lieAboutSyncs(true),
                        host -> host.faults().lieAboutSyncs(false));
            case Fault.BitFlip(int flips) ->
                corrupt(hosts, host -> corrupter(id, host).flipBits(flips));
            case Fault.Truncate(int sizeBytes) ->
                corrupt(hosts, host -> corrupter(id, host).truncate(sizeBytes));
            case Fault.ClockJump(int jumpMs) ->
                forEach(
                        hosts,
                        host -> host.faults().setClock(jumpMs, 100),
                        host -> host.faults().resetClock());
            case Fault.ClockDrift(int percent) ->
                forEach(
                        hosts,
                        host -> host.faults().setClock(0, percent),
                        host -> host.faults().resetClock());
            case Fault.MemoryLimit(int sizeMebibytes) ->
                allowingExit(
                        hosts,
                        host -> host.limits().limitMemory((long) sizeMebibytes << 20),
                        host -> host.limits().removeMemoryLimit());
            case Fault.CpuLimit(int percent) ->
                forEach(
                        hosts,
                        host -> host.limits().limitCpu(percent),
                        host -> host.limits().removeCpuLimit());
            case Fault.CrashClient _, Fault.Operator _, Fault.BootstrapCrash _, Fault.Simulated _ ->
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

    private static Healing forEach(List<BrokerHost> hosts, HostAction action, Repair repair)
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
    private Healing takeDown(List<BrokerHost> hosts, HostAction end, Repair beforeStart)
            throws IOException, InterruptedException {
        List<BrokerHost> hit = new ArrayList<>();
        for (BrokerHost host : hosts) {
            // An overlapping fault must not cut the power again, or start a broker that the first keeps down.
            if (downtime.begin(host)) {
                end.on(host);
                hit.add(host);
            }
        }
        return () -> {
            for (BrokerHost host : hosts) {
                if (hit.contains(host)) {
                    beforeStart.on(host);
                }
                downtime.end(host);
            }
        };
    }

    /** Corrupts files. If the journal is affected, the broker may fail to start and then gets an empty disk. */
    private Healing corrupt(List<BrokerHost> hosts, HostAction corruption) throws IOException, InterruptedException {
        return whileStopped(hosts, host -> {
            corruption.on(host);
            host.expectStartupFailure();
        });
    }

    private Healing whileStopped(List<BrokerHost> hosts, HostAction corruption)
            throws IOException, InterruptedException {
        return takeDown(
                hosts,
                host -> {
                    host.kill();
                    corruption.on(host);
                },
                host -> {});
    }

    /** Injects a fault that may make the brokers exit. */
    private Healing allowingExit(List<BrokerHost> hosts, HostAction action, Repair repair)
            throws IOException, InterruptedException {
        hosts.forEach(BrokerHost::expectExit);
        Healing healing = forEach(hosts, action, repair);
        return () -> {
            healing.heal();
            for (BrokerHost host : hosts) {
                downtime.onRestartNeeded(host);
            }
        };
    }

    private Healing rollingRestart(List<BrokerHost> hosts) throws IOException, InterruptedException {
        for (BrokerHost host : hosts) {
            takeDown(List.of(host), Injector::stop, _ -> {}).heal();
            cluster.awaitHealth(IN_SYNC_TIMEOUT_MS);
        }
        return Healing.NOTHING;
    }

    private static void stop(BrokerHost host) throws IOException, InterruptedException {
        host.stop();
    }

    private Healing bridge(List<Integer> ids) throws IOException {
        List<Integer> others = others(ids);
        int half = (others.size() + 1) / 2;
        return undoing(cluster.network().cut(others.subList(0, half), others.subList(half, others.size())));
    }

    private Healing loss(List<Integer> ids, int percent) throws IOException {
        List<Integer> allHosts = allHostsExcept(List.of());
        Undo out = cluster.network().drop(ids, allHosts, percent);
        Undo in = cluster.network().drop(allHosts, ids, percent);
        return () -> {
            out.undo();
            in.undo();
        };
    }

    private Healing bandwidth(List<Integer> ids, int kilobitsPerSecond) throws IOException {
        List<Undo> undo = new ArrayList<>();
        for (int id : ids) {
            undo.add(cluster.network().limitRate(id, kilobitsPerSecond));
        }
        return () -> {
            for (Undo one : undo) {
                one.undo();
            }
        };
    }

    private static Healing undoing(Undo undo) {
        return undo::undo;
    }

    private FileCorrupter corrupter(int id, BrokerHost host) {
        return new FileCorrupter(host.disk().data(), seed * 31 + id);
    }

    private List<Integer> others(List<Integer> ids) {
        return cluster.hosts().stream()
                .map(BrokerHost::id)
                .filter(id -> !ids.contains(id))
                .toList();
    }

    /** Includes the clients' address. */
    private List<Integer> allHostsExcept(List<Integer> ids) {
        List<Integer> others = new ArrayList<>(others(ids));
        others.add(NetworkLab.CLIENTS);
        return others;
    }
}
