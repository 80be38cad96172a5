package dev.balsa.broker.server;

import dev.balsa.broker.api.memory.FairExecutor;
import dev.balsa.broker.config.BrokerKeys;
import dev.balsa.broker.config.DeclaredOption;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.limit.HeapUse;
import dev.balsa.broker.limit.Limit;
import dev.balsa.broker.limit.LimitUsage;
import dev.balsa.broker.metadata.MetadataPublisher;
import dev.balsa.broker.partition.PartitionFeature;
import dev.balsa.broker.partition.Replicas;
import dev.balsa.broker.partition.produce.ProducePolicy;
import dev.balsa.broker.queue.QueueHealth;
import dev.balsa.broker.queue.QueueMetrics;
import dev.balsa.broker.queue.QueueSampler;
import dev.balsa.broker.queue.api.DeadLetterWriter;
import dev.balsa.broker.queue.api.DeliveryDependencies;
import dev.balsa.broker.queue.api.DeliveryPeers;
import dev.balsa.broker.queue.api.LastDeliveries;
import dev.balsa.broker.queue.api.QueueAdminApi;
import dev.balsa.broker.queue.api.QueueApi;
import dev.balsa.broker.queue.api.QueueController;
import dev.balsa.broker.queue.api.QueuePartitions;
import dev.balsa.broker.queue.api.QueueResolver;
import dev.balsa.broker.queue.api.RedriveApi;
import dev.balsa.broker.queue.api.ShareFetchApi;
import dev.balsa.broker.queue.api.ShareSessions;
import dev.balsa.broker.queue.api.StartOffsets;
import dev.balsa.broker.queue.config.QueueKeys;
import dev.balsa.broker.queue.leader.DeadLetterSink;
import dev.balsa.broker.queue.leader.MetadataQueuePolicies;
import dev.balsa.broker.queue.leader.QueueFeature;
import dev.balsa.broker.queue.leader.QueueMemory;
import dev.balsa.broker.queue.leader.QueueNotifier;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.List;

/** Connects queues with the core. */
final class QueueAssembly {
    static final List<DeclaredOption> OPTIONS = QueueKeys.ALL;

    /** @param resolver finds or creates the queue of a share group that subscribes to a topic */
    record Apis(
            QueueApi delivery,
            ShareFetchApi shareFetch,
            QueueAdminApi admin,
            RedriveApi redrive,
            QueueResolver resolver) {}

    private final BrokerContext context;
    private final MetadataPublisher metadata;
    private final QueueMemory memory;

    /** Replicas start before the connections to other brokers exist. Until then the writes fail, and are retried. */
    private volatile DeadLetterSink deadLetters = _ -> Futures.failed(ErrorReason.NO_LEADER, "the broker is starting");

    QueueAssembly(BrokerContext context, MetadataPublisher metadata) {
        this.context = context;
        this.metadata = metadata;
        this.memory = new QueueMemory(context.heap());
    }

    PartitionFeature partitionFeature() {
        return new QueueFeature(new MetadataQueuePolicies(metadata), record -> deadLetters.write(record), memory);
    }

    void attach(Replicas replicas) {
        metadata.listen(new QueueNotifier(replicas, metadata.image()));
        var sampler = new QueueSampler(metadata, replicas);
        Monitors monitors = context.monitors();
        monitors.healthChecks.add(new QueueHealth(sampler));
        monitors.limits.add(() -> List.of(
                new LimitUsage(Limit.QUEUE_MEMORY, memory.stateBytes(), memory.maxStateBytes(), /* rejections= */ 0)));
        monitors.metrics.add(new QueueMetrics(
                metadata, sampler::sample, context.settings().config().get(BrokerKeys.METRICS_MAX_GROUPS)));
    }

    /** Creates the APIs, and serves the calls of other brokers. */
    Apis serve(CoreServices core) {
        BrokerThreads threads = context.threads();
        MonotonicClock clock = context.clock();
        PeerConnections peers = core.control().peers;
        var startOffsets = new StartOffsets(core.partitions(), core.positions(), context.wallClock(), clock);
        var controller = new QueueController(core.control().controller, core.machines().controller, clock);
        var resolver = new QueueResolver(
                metadata,
                controller,
                core.groupTypes(),
                startOffsets,
                core.machines().metadataBarrier,
                core.propagation(),
                core.access(),
                threads.control());
        var partitions = new QueuePartitions(metadata, core.partitions(), threads.control(), peers.control);
        var admin = new QueueAdminApi(
                metadata,
                resolver,
                partitions,
                startOffsets,
                core.groupTypes(),
                core.access(),
                core.quotas(),
                threads.calls());

        var deliveryPeers = new DeliveryPeers(peers.forwarding);
        var dependencies = new DeliveryDependencies(
                context.identity(),
                metadata,
                resolver,
                core.partitions(),
                core.control().leaders::version,
                core.control().peers.monitor::isInMinority,
                deliveryPeers,
                core.quotas(),
                clock,
                threads.control(),
                new FairExecutor(threads.responses()),
                new FairExecutor(threads.validation()),
                context.wallClock(),
                group -> ProducePolicy.of(
                        metadata.image(), group, core.machines().topicDefaults, core.replication()::batchLimit));
        var delivery = new QueueApi(dependencies, core.access(), core.interception());
        var writer = new DeadLetterWriter(dependencies, core.control().memory, core.access());
        deadLetters = writer;
        context.monitors().healthChecks.add(writer.healthCheck());

        var sessions = new ShareSessions(
                context.heap().account(HeapUse.SHARE_SESSIONS),
                context.settings().authorization().isEnabled());
        context.monitors().limits.add(() -> List.of(sessions.usage()));
        var lastDeliveries =
                new LastDeliveries(context.brokerId(), sessions, deliveryPeers, clock, threads::scheduleUnlessStopped);
        var shareFetch = new ShareFetchApi(
                new ShareFetchApi.Dependencies(
                        metadata,
                        core.partitions(),
                        core.access(),
                        core.quotas(),
                        core.interception(),
                        lastDeliveries,
                        clock,
                        threads.control()),
                sessions);

        controller.serve(peers.handlers);
        partitions.serve(peers.handlers);
        deliveryPeers.serve(peers.handlers, delivery, shareFetch, writer);
        return new Apis(
                delivery, shareFetch, admin, new RedriveApi(dependencies, delivery, admin, core.access()), resolver);
    }
}
