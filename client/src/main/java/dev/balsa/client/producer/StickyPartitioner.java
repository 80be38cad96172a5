package dev.balsa.client.producer;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntToLongFunction;
import java.util.random.RandomGenerator;

/**
 * The sticky partitioner for keyless records (KIP-794). After about one batch of bytes it switches to a random
 * partition, favoring short queues. Switching by bytes rather than by batches keeps a slow broker from receiving more
 * than its share.
 */
final class StickyPartitioner {
    /** Queued bytes of a partition; negative if it has no leader. */
    @FunctionalInterface
    interface Load {
        IntToLongFunction of(String topic);
    }

    private final int switchBytes;
    private final Load load;
    private final RandomGenerator random;
    private final Map<String, TopicState> states = new ConcurrentHashMap<>();

    private static final class TopicState {
        private int partition = -1;
        private long bytes;
    }

    StickyPartitioner(int switchBytes, Load load, RandomGenerator random) {
        this.switchBytes = switchBytes;
        this.load = load;
        this.random = random;
    }

    int choose(String topic, int recordBytes, int partitionCount) {
        TopicState known = states.get(topic);
        // Try get() first: computeIfAbsent may lock even if the key is present.
        TopicState state = known != null ? known : states.computeIfAbsent(topic, name -> new TopicState());
        synchronized (state) {
            // A recreated topic may have fewer partitions.
            if (state.partition < 0 || state.partition >= partitionCount || state.bytes >= switchBytes) {
                state.partition = draw(load.of(topic), partitionCount);
                state.bytes = 0;
            }
            state.bytes += recordBytes;
            return state.partition;
        }
    }

    /** Weight = largest queue + one batch - own queue; partitions without a leader count only if none has one. */
    private int draw(IntToLongFunction queuedBytes, int partitionCount) {
        long[] queued = new long[partitionCount];
        long largest = 0;
        boolean anyHasLeader = false;
        for (int i = 0; i < partitionCount; i++) {
            queued[i] = queuedBytes.applyAsLong(i);
            largest = Math.max(largest, queued[i]);
            anyHasLeader |= queued[i] >= 0;
        }
        if (!anyHasLeader) {
            return random.nextInt(partitionCount);
        }
        long total = 0;
        for (int i = 0; i < partitionCount; i++) {
            // Build cumulative weights for the random draw.
            total += queued[i] < 0 ? 0 : largest + switchBytes - queued[i];
            queued[i] = total;
        }
        long drawn = random.nextLong(Math.max(1, total));
        int partition = 0;
        while (partition < partitionCount - 1 && drawn >= queued[partition]) {
            partition++;
        }
        return partition;
    }
}
