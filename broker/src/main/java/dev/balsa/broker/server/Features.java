package dev.balsa.broker.server;

import dev.balsa.broker.cluster.replica.LifecycleDependencies;
import dev.balsa.broker.cluster.replica.ReplicaInitializer;
import dev.balsa.broker.config.OptionCatalog;
import dev.balsa.broker.metadata.MetadataPublisher;
import dev.balsa.broker.partition.PartitionFeature;
import java.util.List;

/**
 * Lists the features of a broker, and the stages in which they join the core. Each feature has one assembly, which
 * creates its parts. The last stage, in which features serve clients and peers, is in {@link ApplicationLayer}.
 */
record Features(QueueAssembly queues, TieringAssembly tiering, BackupAssembly backups, MirrorAssembly mirrors) {
    /** The options of the core and of all features. */
    static final OptionCatalog OPTIONS = new OptionCatalog(List.of(QueueAssembly.OPTIONS, BackupAssembly.OPTIONS));

    static Features of(BrokerContext context, MetadataPublisher metadata) {
        return new Features(
                new QueueAssembly(context, metadata),
                new TieringAssembly(context, metadata),
                new BackupAssembly(context, metadata),
                new MirrorAssembly(context, metadata));
    }

    /** The features that every partition replica has. */
    List<PartitionFeature> ofPartitions() {
        return List.of(queues.partitionFeature(), tiering.partitionFeature(), mirrors.partitionFeature());
    }

    /** Call it before any replica starts, and before the metadata changes. */
    ReplicaInitializer attach(LifecycleDependencies lifecycle) {
        queues.attach(lifecycle.replicas());
        tiering.attach(lifecycle.replicas());
        return backups.attach(lifecycle);
    }

    /** Control thread only. */
    void tick() {
        backups.tick();
        mirrors.tick();
    }
}
