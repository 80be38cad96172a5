package dev.balsa.broker.server;

import dev.balsa.broker.coordinator.Coordinator;
import dev.balsa.broker.coordinator.CoordinatorRegistry;
import dev.balsa.broker.limit.HeapAccount;
import dev.balsa.broker.limit.HeapBudget;
import dev.balsa.broker.limit.HeapUse;
import dev.balsa.broker.metadata.BrokerCapacity;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataSize;
import dev.balsa.broker.partition.state.ProducerBudget;
import dev.balsa.log.LogDirectories;
import dev.balsa.log.LogDirectory;

/**
 * Connects the {@link HeapBudget} to what is measured rather than acquired: replicated state, which a follower cannot
 * reject, and the log store. Records their use, and passes their present limits on. Control thread only.
 */
final class HeapMeter {
    /** The parts of the state cache. */
    enum Cached {
        PRODUCERS(4),
        GROUPS(2),
        TRANSACTIONS(1);

        private final int sevenths;

        Cached(int sevenths) {
            this.sevenths = sevenths;
        }

        long limitBytes(HeapBudget heap) {
            return heap.account(HeapUse.STATE_CACHE).limitBytes() / 7 * sevenths;
        }
    }

    private final HeapBudget heap;
    private final LogDirectories logs;
    private long measuredVersion = -1;

    HeapMeter(HeapBudget heap, LogDirectories logs) {
        this.heap = heap;
        this.logs = logs;
    }

    /** Thread-safe. */
    long hostedReplicas() {
        // The metadata log is no partition replica.
        return logs.directories().stream().mapToLong(LogDirectory::groupCount).sum() - 1;
    }

    void measureMetadata(MetadataImage image) {
        heap.account(HeapUse.REPLICAS).set(hostedReplicas() * BrokerCapacity.HEAP_BYTES_PER_REPLICA);
        if (image.version() != measuredVersion) {
            measuredVersion = image.version();
            heap.account(HeapUse.METADATA).set(MetadataSize.of(image));
        }
    }

    void measureLogs() {
        HeapAccount account = heap.account(HeapUse.LOG);
        account.set(logs.heapBytes());
        logs.limitHeap(account.limitBytes());
    }

    void measureProducers(ProducerBudget producers) {
        HeapAccount unsaved = heap.account(HeapUse.PRODUCERS);
        unsaved.set(producers.residentBytes() - producers.cachedBytes());
        producers.setLimits(Cached.PRODUCERS.limitBytes(heap), unsaved.limitBytes());
    }

    /** Returns the bytes that count toward the state cache instead. */
    long measureCoordinators(CoordinatorRegistry<?, ?> registry, int partitions, HeapUse use, Cached part) {
        long cacheBytes = part.limitBytes(heap) / partitions;
        long cachedBytes = 0;
        long otherBytes = 0;
        for (Coordinator coordinator : registry.all()) {
            coordinator.limitCache(cacheBytes);
            long idleBytes = coordinator.idleBytes();
            cachedBytes += Math.min(idleBytes, cacheBytes);
            otherBytes += coordinator.activeBytes() + Math.max(0, idleBytes - cacheBytes);
        }
        heap.account(use).set(otherBytes);
        return cachedBytes;
    }
}
