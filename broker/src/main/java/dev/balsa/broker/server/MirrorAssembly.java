package dev.balsa.broker.server;

import dev.balsa.broker.api.group.GroupRouter;
import dev.balsa.broker.config.BrokerKeys;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.mirror.MirrorApi;
import dev.balsa.broker.mirror.MirrorFeature;
import dev.balsa.broker.mirror.MirrorHealth;
import dev.balsa.broker.mirror.MirrorImportApi;
import dev.balsa.broker.mirror.MirrorMetrics;
import dev.balsa.broker.mirror.MirrorPeers;
import dev.balsa.broker.mirror.MirrorReports;
import dev.balsa.broker.partition.PartitionFeature;

/** Connects mirror topics with the core. */
final class MirrorAssembly {
    private final BrokerContext context;
    private final MetadataSource metadata;
    private Runnable periodicTask = () -> {};

    MirrorAssembly(BrokerContext context, MetadataSource metadata) {
        this.context = context;
        this.metadata = metadata;
    }

    PartitionFeature partitionFeature() {
        return new MirrorFeature(metadata);
    }

    /** Creates the API, and serves the calls of other brokers. Call it before the first {@link #tick}. */
    MirrorApi serve(CoreServices core, GroupRouter groups, MirrorImportApi.Queues queues) {
        ControlPlane control = core.control();
        var reports = new MirrorReports(metadata, context.clock());
        var peers = new MirrorPeers(
                reports,
                metadata,
                id -> id != context.brokerId() && !control.isConfirmedDead(id),
                control.peers.control,
                context.clock());
        peers.serve(control.peers.handlers);
        periodicTask = peers::tick;
        context.monitors().healthChecks.add(new MirrorHealth(reports));
        context.monitors()
                .metrics
                .add(new MirrorMetrics(reports, context.settings().config().get(BrokerKeys.METRICS_MAX_TOPICS)));
        var broker = new MirrorApi.Dependencies(
                metadata,
                core.controller(),
                core.propagation(),
                core.positions(),
                core.access(),
                context.clock(),
                context.clusterClock(),
                context.threads().calls());
        return new MirrorApi(
                broker,
                reports,
                peers,
                new MirrorImportApi(broker, core.machines().metadataBarrier, groups, core.groupTypes(), queues));
    }

    /** Control thread only. */
    void tick() {
        periodicTask.run();
    }
}
