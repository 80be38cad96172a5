package dev.balsa.broker.api.routing;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.LeaderAndEpoch;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.raft.RaftGroupId;
import org.jspecify.annotations.Nullable;

/** This broker's possibly stale view of partitions and their leaders. Thread-safe and non-blocking. */
public interface LeaderLookup {
    /** Looks up a partition. The topic name need not be valid. */
    Route find(PartitionId partition);

    /** Returns a retriable error while the topic is being restored from a backup, and otherwise null. */
    default @Nullable Failure restoreInProgress(String topic) {
        return null;
    }

    /** The result of {@link #find}. */
    sealed interface Route {
        /** The topic is not in this broker's metadata. */
        record UnknownTopic() implements Route {}

        /** @param partitions the topic's partition count */
        record UnknownPartition(int partitions) implements Route {}

        /** @param leader {@link LeaderAndEpoch#UNKNOWN} while there is none */
        record Known(RaftGroupId group, LeaderAndEpoch leader) implements Route {}
    }
}
