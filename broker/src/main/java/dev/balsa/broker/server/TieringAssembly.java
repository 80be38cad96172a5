package dev.balsa.broker.server;

import dev.balsa.broker.limit.HeapUse;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.partition.PartitionFeature;
import dev.balsa.broker.partition.Replicas;
import dev.balsa.broker.tiering.RemoteCache;
import dev.balsa.broker.tiering.TieringFeature;
import dev.balsa.broker.tiering.TieringHealth;
import dev.balsa.broker.tiering.TieringMetrics;
import dev.balsa.broker.tiering.UploadHealth;
import dev.balsa.broker.tiering.UploadQueue;
import java.util.List;

/** Connects tiered storage with the core. */
final class TieringAssembly {
    private final Monitors monitors;
    private final MetadataSource metadata;
    private final TieringFeature feature;

    TieringAssembly(BrokerContext context, MetadataSource metadata) {
        this.monitors = context.monitors();
        this.metadata = metadata;
        this.feature = new TieringFeature(
                new UploadQueue(context.objects(), context.heap().account(HeapUse.REMOTE_SEGMENTS)),
                new RemoteCache(
                        context.objects(),
                        context.heap().account(HeapUse.REMOTE_CACHE),
                        context.clock(),
                        context.threads()::scheduleUnlessStopped));
    }

    PartitionFeature partitionFeature() {
        return feature;
    }

    void attach(Replicas replicas) {
        var health = new TieringHealth(metadata, replicas);
        monitors.healthChecks.add(health);
        monitors.healthChecks.add(new UploadHealth());
        monitors.storeUsers.add(health);
        monitors.limits.add(() -> List.of(feature.uploads().limit()));
        monitors.metrics.add(new TieringMetrics(metadata, replicas));
    }
}
