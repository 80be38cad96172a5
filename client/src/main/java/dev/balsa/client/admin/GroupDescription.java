package dev.balsa.client.admin;

import dev.balsa.client.TopicPartition;
import java.util.List;
import java.util.OptionalLong;

/**
 * A consumer group.
 *
 * @param state {@code EMPTY}, {@code RECONCILING} or {@code STABLE}
 * @param epoch increases with every change to the group
 * @param coordinator broker id, -1 if unknown
 * @param members ordered by member id
 * @param history recent rebalances, newest first; empty unless requested
 * @param protocolType empty unless the group uses Kafka's classic protocol; then, for example, {@code consumer}
 */
public record GroupDescription(
        String name,
        String state,
        long epoch,
        String assignor,
        int coordinator,
        List<Member> members,
        List<Rebalance> history,
        String protocolType) {
    public GroupDescription {
        members = List.copyOf(members);
        history = List.copyOf(history);
    }

    /**
     * A group member.
     *
     * @param instanceId empty for dynamic members
     * @param topics topics subscribed to by name
     * @param topicPattern empty if there is none
     * @param revoking partitions whose revocation the member has not yet acknowledged
     * @param awaited partitions it will receive once their owners release them
     * @param away whether this static member has left temporarily
     * @param lastHeartbeatMs milliseconds since its last heartbeat
     */
    public record Member(
            String memberId,
            String instanceId,
            String clientId,
            String clientHost,
            long epoch,
            List<String> topics,
            String topicPattern,
            List<TopicPartition> assigned,
            List<TopicPartition> revoking,
            List<TopicPartition> awaited,
            boolean away,
            long lastHeartbeatMs) {
        public Member {
            topics = List.copyOf(topics);
            assigned = List.copyOf(assigned);
            revoking = List.copyOf(revoking);
            awaited = List.copyOf(awaited);
        }
    }

    /**
     * A rebalance.
     *
     * @param startedAtMs epoch milliseconds on the coordinator's clock
     * @param completedAtMs empty if in progress or superseded
     * @param moreEvents number of events omitted from {@code events}
     * @param movedPartitions number of partitions that changed owner
     */
    public record Rebalance(
            long epoch,
            long startedAtMs,
            OptionalLong completedAtMs,
            List<Event> events,
            int moreEvents,
            int members,
            int partitions,
            int movedPartitions) {
        public Rebalance {
            events = List.copyOf(events);
        }
    }

    /**
     * An event that triggered a rebalance.
     *
     * @param cause for example {@code MEMBER_JOINED} or {@code SESSION_EXPIRED}
     * @param memberId empty if no member caused it
     * @param detail an explanation; may be empty
     */
    public record Event(
            String cause, String memberId, String instanceId, String clientId, String clientHost, String detail) {}
}
