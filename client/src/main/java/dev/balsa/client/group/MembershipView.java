package dev.balsa.client.group;

import dev.balsa.client.TopicPartition;
import dev.balsa.client.net.BrokerFailure;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * An immutable snapshot of the membership state.
 *
 * @param version increases with every change of the state or the epoch
 * @param memberId changes when the member rejoins after leaving
 * @param epoch from the last heartbeat response; 0 if there is none
 * @param assignment all assigned partitions with their topic ids
 * @param subscription the latest one that the coordinator has acknowledged; null before joining
 * @param detail the cause if lost or failed, otherwise null
 */
public record MembershipView(
        long version,
        State state,
        String memberId,
        long epoch,
        Map<TopicPartition, String> assignment,
        @Nullable Subscription subscription,
        @Nullable BrokerFailure detail) {
    /** The membership lifecycle. */
    public enum State {
        /** Waiting for the first heartbeat response. */
        JOINING,
        /** Has an epoch and an assignment. */
        MEMBER,
        /** Removed from the group, or presumed so. Rejoins once the application thread has dropped its partitions. */
        LOST,
        /** Fatal error: the request is invalid, or another process has fenced this member. */
        FAILED,
        /** Left voluntarily. */
        LEFT
    }

    public MembershipView {
        assignment = Map.copyOf(assignment);
    }
}
