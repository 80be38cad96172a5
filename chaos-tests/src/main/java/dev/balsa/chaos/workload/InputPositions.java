package dev.balsa.chaos.workload;

import dev.balsa.client.TopicPartition;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;

/**
 * The offsets that transactions commit. Each transaction consumes one more record of its input, so an offset is a real
 * position in the log, increases, and identifies its transaction. Thread-safe.
 */
public final class InputPositions {
    private record Input(String group, TopicPartition partition) {}

    private final Rollbacks rollbacks;
    private final Map<TopicPartition, Long> endOffsets = new HashMap<>();
    private final Map<Input, Long> positions = new HashMap<>();

    InputPositions(Rollbacks rollbacks) {
        this.rollbacks = rollbacks;
    }

    /** Reports that the record at this offset is committed. */
    synchronized void onAppended(TopicPartition partition, long offset) {
        if (!rollbacks.isActive()) {
            endOffsets.merge(partition, offset + 1, Math::max);
        }
    }

    /** Returns the offset that the group commits next, unless it has consumed all records that are known. */
    synchronized OptionalLong next(String group, TopicPartition partition) {
        Input input = new Input(group, partition);
        return positions.getOrDefault(input, 0L) < endOffsets.getOrDefault(partition, 0L)
                ? OptionalLong.of(positions.merge(input, 1L, Long::sum))
                : OptionalLong.empty();
    }
}
