package dev.balsa.broker.server;

import dev.balsa.broker.api.admin.ActivityHistory;
import dev.balsa.broker.config.BrokerConfig;
import dev.balsa.broker.config.BrokerKeys;
import dev.balsa.broker.http.BrokerAccess;
import dev.balsa.broker.http.metrics.ActivitySampler;
import dev.balsa.broker.http.metrics.ClientMetrics;
import dev.balsa.broker.http.metrics.ClusterMetrics;
import dev.balsa.broker.http.metrics.GroupMetrics;
import dev.balsa.broker.http.metrics.PartitionMetrics;
import dev.balsa.broker.http.metrics.RequestMetrics;
import dev.balsa.broker.http.metrics.StorageMetrics;
import dev.balsa.broker.http.metrics.TransactionMetrics;
import dev.balsa.broker.http.metrics.Watchdog;
import dev.balsa.broker.http.metrics.Watchdog.Component;
import dev.balsa.broker.http.metrics.Watchdog.Probe;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.metric.MetricSource;
import dev.balsa.broker.peer.transport.EventLoops;
import dev.balsa.log.JournalStatus;
import dev.balsa.log.LogDirectory;
import dev.balsa.raft.runtime.MultiRaftHost;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Assembles one broker's metrics and runs its watchdog. It exists only if the HTTP listener is enabled. */
final class BrokerMonitoring {
    /** A broker that is stalled for this long is not ready. */
    static final Duration READINESS_STALL = Duration.ofSeconds(5);
    /** A broker that is stalled for this long is not live. */
    static final Duration LIVENESS_STALL = Duration.ofSeconds(60);

    private static final Logger LOG = LoggerFactory.getLogger(BrokerMonitoring.class);
    private static final long PROBE_INTERVAL_MS = 2_000;

    final BrokerAccess access;
    final List<MetricSource> sources;
    final Watchdog watchdog;

    BrokerMonitoring(
            BrokerContext context,
            BrokerAccess access,
            MetadataSource metadata,
            Replication replication,
            StateMachines machines,
            ControlPlane control,
            ApplicationLayer layer,
            RequestMetrics requests) {
        BrokerConfig config = context.settings().config();
        BrokerPlatform platform = context.dependencies().platform();
        ExecutorService disks = platform.workers("balsa-disk-space-", 1, 0);
        context.resources().onClose("disk space thread", disks::shutdown);
        ScheduledExecutorService timer = platform.timer("balsa-watchdog");
        context.resources().onClose("watchdog", timer::shutdown);

        var storage = new StorageMetrics(
                context.storage().logs(), control.disk::stats, config.get(BrokerKeys.METRICS_MAX_TOPICS));
        List<Probe> probes = eventLoopProbes(context, replication.host);
        for (LogDirectory store : context.storage().logs().directories()) {
            store.journals().forEach(journal -> probes.add(diskProbe(store, journal)));
        }
        probes.add(new Probe(Component.DISK, "the file system", () -> disks.submit(storage::measureSpace)));
        watchdog = new Watchdog(probes, context.clock());
        var _ = timer.scheduleWithFixedDelay(watchdog::poll, 0, PROBE_INTERVAL_MS, TimeUnit.MILLISECONDS);

        this.access = access;
        var groups = new GroupMetrics(
                machines.coordinators,
                machines.replicas,
                metadata,
                layer.positions(),
                context.threads().calls(),
                context.clock(),
                config.get(BrokerKeys.METRICS_MAX_GROUPS));
        var sampler = new ActivitySampler(
                layer.activity(),
                requests,
                storage,
                groups,
                context.storage().logs(),
                replication.host,
                context.clock());
        var _ = timer.scheduleAtFixedRate(
                sampler::sample, ActivityHistory.INTERVAL_MS, ActivityHistory.INTERVAL_MS, TimeUnit.MILLISECONDS);
        sources = context.monitors().metrics;
        sources.addAll(List.of(
                watchdog,
                requests,
                storage,
                new ClientMetrics(
                        layer.memory(), () -> (int) control.connections.usage().used()),
                new ClusterMetrics(
                        context.identity(),
                        metadata,
                        replication.host,
                        replication.transport,
                        control.session::isAlive,
                        control.session::reachesController),
                new PartitionMetrics(
                        context.identity(),
                        metadata,
                        replication.host,
                        replication.transport,
                        control.leaders,
                        control.session::isAlive),
                new TransactionMetrics(machines.transactions, context.wallClock()),
                groups));
        var _ = timer.scheduleWithFixedDelay(
                () -> poll(sources, timer), 0, MetricSource.POLL_INTERVAL_MS, TimeUnit.MILLISECONDS);
    }

    /** Never throws, because that would silently cancel the periodic task and freeze the metrics of all sources. */
    static void poll(List<MetricSource> sources, Executor thread) {
        for (MetricSource source : sources) {
            try {
                source.poll(thread);
            } catch (RuntimeException e) {
                LOG.warn("Cannot refresh the metrics of {}", source.getClass().getName(), e);
            }
        }
    }

    private static List<Probe> eventLoopProbes(BrokerContext context, MultiRaftHost host) {
        List<Probe> probes = new ArrayList<>();
        probes.add(new Probe(Component.EVENT_LOOP, "a Raft event loop", host::probeLoops));
        probes.add(threadProbe("the control thread", context.threads().control()));
        if (context.network() instanceof NettyNetwork(EventLoops loops, var _)) {
            loops.group().forEach(loop -> probes.add(threadProbe("a network event loop", loop)));
        }
        return probes;
    }

    private static Probe threadProbe(String name, Executor thread) {
        return new Probe(Component.EVENT_LOOP, name, () -> CompletableFuture.runAsync(() -> {}, thread));
    }

    /** Only a journal that has written nothing since the last probe gets an extra fsync. */
    private static Probe diskProbe(LogDirectory store, JournalStatus journal) {
        AtomicLong lastPosition = new AtomicLong(-1);
        String name = "the disk of " + store.directory()
                + (journal.number() == 0 ? "" : " (journal " + journal.number() + ")");
        return new Probe(Component.DISK, name, () -> {
            long position = journal.journalPosition();
            return lastPosition.getAndSet(position) == position
                    ? journal.probeSync()
                    : CompletableFuture.completedFuture(null);
        });
    }
}
