package dev.balsa.broker.cluster.health;

import dev.balsa.broker.metadata.BrokerRegistration;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.metric.Metric;
import dev.balsa.broker.metric.MetricSource;
import dev.balsa.broker.metric.Samples;
import dev.balsa.broker.peer.PeerCalls;
import dev.balsa.broker.peer.PeerHandlers;
import dev.balsa.broker.replication.reassignment.Successors;
import dev.balsa.log.JournalStatus;
import dev.balsa.log.LogDirectory;
import dev.balsa.log.SyncTimes;
import dev.balsa.proto.internal.v1.GetLoadRequest;
import dev.balsa.proto.internal.v1.GetLoadResponse;
import dev.balsa.proto.internal.v1.ReportServiceGrpc;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.IntPredicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Measures whether this broker keeps up with its work. A broker that does not is <em>overloaded</em>. It is
 * <em>slow</em> only if most brokers are much faster, and then transfers its leaderships to those. Call
 * {@link #tick} from one thread; the methods that report are thread-safe.
 */
public final class LoadMonitor implements HealthCheck, MetricSource {
    private static final Logger LOG = LoggerFactory.getLogger(LoadMonitor.class);
    private static final String BROKER_OVERLOADED = "BROKER_OVERLOADED";
    private static final long PROBE_INTERVAL_MS = 100;
    private static final long IDLE_PROBE_INTERVAL_MS = 500;
    private static final long SAMPLE_INTERVAL_MS = 1_000;
    /** An idle disk whose last fsync took this long is probed until it has recovered. */
    private static final long PROBED_SYNC_MS = 250;

    /**
     * @param overloadSignals whether a component has held requests back in the last second, for lack of capacity
     * @param probeLoops completes once every event loop has run a task
     * @param wakeReplicas makes quiescent replicas read the state of their disks, and look for a successor
     * @param isConnected tests whether the Raft connections to a broker are established
     */
    public record Sources(
            int brokerId,
            MetadataSource metadata,
            List<LogDirectory> directories,
            List<BooleanSupplier> overloadSignals,
            Supplier<CompletableFuture<Void>> probeLoops,
            Runnable wakeReplicas,
            IntPredicate isConnected) {}

    private record Verdict(long atMs, GetLoadResponse load, Optional<Slowness> slowness, Optional<Slowness> overload) {}

    private final Sources sources;
    private final Successors successors;
    private final MonotonicClock clock;
    private final PeerLoads peerLoads;
    private final LoadMeter meter = new LoadMeter();
    private final SlownessDetector detector = new SlownessDetector();
    private final Map<JournalStatus, SyncTimes> syncTimes = new HashMap<>();

    /** Completes with the time at which the last event loop ran it. */
    private @Nullable CompletableFuture<Long> probe;

    private long probeSentMs;
    private long probeDueMs;
    private boolean isProbeLate;
    private long tickDueMs = Long.MAX_VALUE;
    private long tickIntervalMs;
    /** By how much the ticks since the last probe were late, which shows a pause between two probes. */
    private long tickDelayMs;

    private volatile Verdict verdict;

    public LoadMonitor(Sources sources, PeerCalls peers, Successors successors, MonotonicClock clock) {
        this.sources = sources;
        this.successors = successors;
        this.clock = clock;
        peerLoads = new PeerLoads(id -> peers.call(
                id,
                ReportServiceGrpc.getGetLoadMethod(),
                GetLoadRequest.getDefaultInstance(),
                PeerLoads.MAX_AGE.toNanos()));
        probeDueMs = nowMs();
        verdict = new Verdict(probeDueMs, meter.report(), Optional.empty(), Optional.empty());
    }

    /** Serves this broker's load to its peers. */
    public void serve(PeerHandlers handlers) {
        handlers.add(ReportServiceGrpc.getGetLoadMethod(), (_, _) -> {
            Verdict latest = verdict;
            // A broker that has stopped measuring itself is no successor.
            return CompletableFuture.completedFuture(
                    nowMs() - latest.atMs() > 3 * SAMPLE_INTERVAL_MS
                            ? GetLoadResponse.newBuilder().setBusy(true).build()
                            : latest.load());
        });
    }

    /** Whether no delay needs the full rate of ticks. Rare ticks see only a part of each stall. */
    public boolean isIdle() {
        return !isProbeLate && !detector.hasRecentStalls() && !meter.hasPressure();
    }

    /** Announces the next {@link #tick}. The time by which it is late counts as a stall. */
    public void expectTickIn(long delayMs) {
        tickIntervalMs = delayMs;
        tickDueMs = nowMs() + delayMs;
    }

    /** Call it every 50 ms, or less often while {@link #isIdle}. */
    public void tick() {
        long nowMs = nowMs();
        probeLoops(nowMs);
        if (nowMs - verdict.atMs() >= SAMPLE_INTERVAL_MS) {
            sample(nowMs);
            publish(evaluate(nowMs));
        }
    }

    private void probeLoops(long nowMs) {
        tickDelayMs += nowMs > tickDueMs ? nowMs - tickDueMs : 0;
        isProbeLate = probe != null && !probe.isDone();
        if (probe != null && !isProbeLate) {
            long delayMs = Math.max(tickDelayMs, probe.resultNow() - probeSentMs);
            detector.onProbe(nowMs, delayMs);
            meter.onProbe(delayMs);
            tickDelayMs = 0;
            probe = null;
            probeDueMs = nowMs + (tickIntervalMs > PROBE_INTERVAL_MS ? IDLE_PROBE_INTERVAL_MS : PROBE_INTERVAL_MS);
        } else if (probe == null && nowMs >= probeDueMs) {
            probeSentMs = nowMs;
            probe = sources.probeLoops().get().handle((_, _) -> nowMs());
        }
    }

    private void sample(long nowMs) {
        // A stall must show before its probe ends, or a broker with a stuck event loop would look fast.
        long pendingMs = Math.max(tickDelayMs, isProbeLate ? nowMs - probeSentMs : 0);
        if (pendingMs >= PROBE_INTERVAL_MS) {
            meter.onProbe(pendingMs);
        }
        meter.sample(
                nowMs - verdict.atMs(),
                journals().mapToLong(this::measureSyncMs).max().orElse(0),
                sources.overloadSignals().stream().anyMatch(BooleanSupplier::getAsBoolean));
    }

    private Stream<JournalStatus> journals() {
        return sources.directories().stream().flatMap(directory -> directory.journals().stream());
    }

    /** Per journal, because the last fsync of an idle one can be old while the others write. */
    private long measureSyncMs(JournalStatus journal) {
        long latestMs = TimeUnit.NANOSECONDS.toMillis(journal.latestSyncNanos());
        SyncTimes times = journal.syncTimes();
        boolean hasWritten = !times.equals(syncTimes.put(journal, times));
        if (hasWritten) {
            return latestMs;
        }
        if (latestMs < PROBED_SYNC_MS) {
            return 0;
        }
        var _ = journal.probeSync();
        return latestMs;
    }

    private Verdict evaluate(long nowMs) {
        long delayMs = meter.recentDelayMs();
        List<Integer> wanted = successors.takeWanted();
        peerLoads.poll(
                nowMs,
                delayMs,
                delayMs < PeerLoads.MIN_DELAY_MS
                        ? wanted
                        : connectedPeers().map(BrokerRegistration::id).toList());
        Set<Integer> faster = peerLoads.faster();
        boolean isOutlier = !faster.isEmpty() && isMajority(faster);
        boolean hasSlowSyncs = journals().anyMatch(JournalStatus::hasSlowSyncs);
        Optional<Slowness> slowness = detector.update(nowMs, hasSlowSyncs, isOutlier);
        if (successors.update(slowness.isPresent() && isOutlier ? faster : Set.of(), peerLoads.withCapacity())) {
            sources.wakeReplicas().run();
        }
        return new Verdict(nowMs, meter.report(), slowness, meter.overload());
    }

    private Stream<BrokerRegistration> connectedPeers() {
        return sources.metadata().image().brokers().values().stream()
                .filter(broker -> broker.id() != sources.brokerId()
                        && sources.isConnected().test(broker.id()));
    }

    /** A fast minority would be overloaded by all the leaderships, and its commits would still wait for the others. */
    private boolean isMajority(Set<Integer> faster) {
        BrokerRegistration self = sources.metadata().image().broker(sources.brokerId());
        // Dedicated controllers have little to do, so they say nothing about a broker with partitions.
        List<Integer> comparable = connectedPeers()
                .filter(peer -> !peer.controllerOnly() || (self != null && self.controllerOnly()))
                .map(BrokerRegistration::id)
                .toList();
        return 2 * comparable.stream().filter(faster::contains).count() > comparable.size() + 1L;
    }

    private void publish(Verdict next) {
        if (next.slowness().isPresent() != isSlow()) {
            sources.directories()
                    .forEach(
                            directory -> directory.setBrokerSlow(next.slowness().isPresent()));
            sources.wakeReplicas().run();
            next.slowness()
                    .ifPresentOrElse(
                            cause ->
                                    LOG.warn("This broker is slow and transfers its leaderships: {}", cause.describe()),
                            () -> LOG.info("This broker is no longer slow, and may lead again"));
        }
        if (next.overload().isPresent() != verdict.overload().isPresent()) {
            next.overload()
                    .ifPresentOrElse(
                            cause -> LOG.warn("This broker is overloaded: {}", cause.describe()),
                            () -> LOG.info("This broker is no longer overloaded"));
        }
        verdict = next;
    }

    private boolean isSlow() {
        return verdict.slowness().isPresent();
    }

    @Override
    public List<Problem> checkBroker(int brokerId) {
        Verdict latest = verdict;
        List<Problem> problems = new ArrayList<>();
        latest.slowness()
                .ifPresent(cause -> problems.add(Problem.warning(
                        "BROKER_SLOW",
                        brokerId,
                        "broker " + brokerId + " is slow and leaves its leaderships to faster brokers: "
                                + cause.describe())));
        latest.overload()
                .ifPresent(cause -> problems.add(Problem.warning(
                        BROKER_OVERLOADED, brokerId, "broker " + brokerId + " is overloaded: " + cause.describe())));
        return problems;
    }

    @Override
    public List<Problem> checkCluster(Cluster cluster) {
        List<BrokerReport> reports = cluster.image().brokers().values().stream()
                .filter(broker -> !broker.controllerOnly())
                .flatMap(broker -> Stream.ofNullable(cluster.reports().get(broker.id())))
                .toList();
        long overloaded = reports.stream()
                .flatMap(report -> report.problems().stream())
                .filter(problem -> problem.kind().equals(BROKER_OVERLOADED))
                .count();
        if (2 * overloaded <= reports.size()) {
            return List.of();
        }
        return List.of(Problem.warning(
                "CLUSTER_OVERLOADED",
                Problem.CLUSTER,
                "the cluster is overloaded (" + overloaded + " of " + reports.size()
                        + " responding brokers), so clients"
                        + " wait longer and moving leaders would not help; reduce the load, or add capacity"));
    }

    @Override
    public void collect(Samples samples) {
        samples.add(Metric.SLOW, isSlow() ? 1 : 0);
        samples.add(Metric.OVERLOADED, verdict.overload().isPresent() ? 1 : 0);
    }

    private long nowMs() {
        return TimeUnit.NANOSECONDS.toMillis(clock.nanos());
    }
}
