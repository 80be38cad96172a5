package dev.balsa.broker.api.routing;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.LeaderAddress;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.raft.RaftGroupId;
import org.jspecify.annotations.Nullable;

/** This broker's possibly stale view of partitions and their leaders. Thread-safe and non-blocking. */
public interface LeaderLookup {
    /** Looks up a partition. The topic name need not be valid. */
    Route find(PartitionId partition);

    /** Returns the host:port of a broker's client listener, or an empty string if it is unknown. */
    String endpoint(int brokerId);
    /** Returns a retriable error while the topic is being restored from a backup, and otherwise null. */
    default @Nullable Failure restoreInProgress(String topic) {
        return null;
    }

    /** Adds the leader's endpoint to an error from a replica, which knows its leader only by id. */
    default Failure withEndpoint(Failure failure) {
        LeaderAddress leader = failure.leader();
        if (leader == null || !leader.isKnown() || !leader.endpoint().isEmpty()) {
            return failure;
        }
        return failure.withLeader(
                new LeaderAddress(leader.leaderId(), endpoint(leader.leaderId()), leader.leaderEpoch()));
    }

    /** The result of {@link #find}. */
    sealed interface Route {
        /** The topic is not in this broker's metadata. */
        record UnknownTopic() implements Route {}

        /** @param partitions the topic's partition count */
        record UnknownPartition(int partitions) implements Route {}

        /** @param leader {@link LeaderAddress#UNKNOWN} while there is none */
        record Known(RaftGroupId group, LeaderAddress leader) implements Route {}
    }
}
