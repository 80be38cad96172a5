package dev.balsa.chaos.virtual;

import dev.balsa.client.TopicPartition;
import java.util.List;

/**
 * State shared by the simulated clients.
 *
 * @param brokers all broker ids
 * @param slowdown multiplier for the pauses between a client's requests
 */
record VirtualClientContext(
        VirtualWorld world,
        VirtualNetwork network,
        VirtualHistory history,
        List<Integer> brokers,
        List<TopicPartition> partitions,
        Numbers numbers,
        int slowdown) {
    /** Generates unique record values. */
    static final class Numbers {
        private long next = 1;

        long[] take(int count) {
            long[] taken = new long[count];
            for (int i = 0; i < count; i++) {
                taken[i] = next++;
            }
            return taken;
        }
    }
}
