package dev.balsa.broker.replication.reassignment;

import dev.balsa.broker.config.DynamicOptions;
import dev.balsa.broker.config.TopicOption;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.metadata.PartitionAssignment;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.runtime.CatchUpThrottle;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * This broker's budget for copying records to the new replicas of reassignments: a token bucket that all partitions
 * share. A replica that replaces a lost disk is exempt, because its partition is a voter short until it has caught up.
 * Thread-safe.
 */
public final class MoveThrottle implements CatchUpThrottle {

    /** The budget that accumulates while nothing is copied. Two Raft ticks, so that a late tick loses none of it. */
    private static final double BURST_SECONDS = 0.1;

    /** Bounds the budget that new writes add while learners are too slow to use it. */
    private static final double MAX_CREDIT_BYTES = 8 << 20;

    private final MetadataSource metadata;
    private final int brokerId;
    private final MonotonicClock clock;

    /** Negative after a read that exceeded the budget. */
    private double balanceBytes;

    private long refilledNanos;

    public MoveThrottle(MetadataSource metadata, int brokerId, MonotonicClock clock) {
        this.brokerId = brokerId;
        this.metadata = metadata;
        this.clock = clock;
        this.refilledNanos = clock.nanos();
    }

    @Override
    public boolean appliesTo(RaftGroupId group, ReplicaId learner) {
        MetadataImage image = metadata.image();
        PartitionAssignment assignment = rate() == 0 ? null : image.partition(group);
        return assignment != null
                && isMoveTarget(group, learner)
                && (image.membership().throttleBytesPerSecond() > 0 || isListed(image, assignment));
    }

    @Override
    public boolean isMoveTarget(RaftGroupId group, ReplicaId replica) {
        PartitionAssignment assignment = metadata.image().partition(group);
        return assignment != null && !assignment.partition().currentBrokers().contains(replica.brokerId());
    }

    /** Kafka's reassignment tool lists the partitions to throttle in options of their topic (KIP-73). */
    private static boolean isListed(MetadataImage image, PartitionAssignment assignment) {
        Map<String, String> configs =
                Objects.requireNonNull(image.topic(assignment.topicId())).configs();
        String prefix = assignment.partition().partition() + ":";
        return Stream.of(
                        TopicOption.LEADER_REPLICATION_THROTTLED_REPLICAS,
                        TopicOption.FOLLOWER_REPLICATION_THROTTLED_REPLICAS)
                .map(option -> configs.getOrDefault(option.key(), ""))
                .anyMatch(list -> list.equals("*") || list.startsWith(prefix) || list.contains("," + prefix));
    }

    @Override
    public synchronized boolean tryAcquire(int bytes) {
        long nowNanos = clock.nanos();
        double rate = rate();
        if (balanceBytes < rate * BURST_SECONDS) {
            balanceBytes =
                    Math.min(rate * BURST_SECONDS, balanceBytes + rate * (double) (nowNanos - refilledNanos) / 1e9);
        }
        refilledNanos = nowNanos;
        if (balanceBytes < 0) {
            return false;
        }
        balanceBytes -= bytes;
        return true;
    }

    @Override
    public synchronized void release(long bytes) {
        balanceBytes = Math.min(balanceBytes + (double) bytes, rate() * BURST_SECONDS + MAX_CREDIT_BYTES);
    }

    /** Returns the lowest of the configured rates in bytes per second, or 0 if there is none. */
    private double rate() {
        MetadataImage image = metadata.image();
        long rate = image.membership().throttleBytesPerSecond();
        for (String name : List.of(DynamicOptions.LEADER_THROTTLE, DynamicOptions.FOLLOWER_THROTTLE)) {
            String text = image.brokerConfig(brokerId, name);
            if (text != null) {
                rate = Math.clamp(Long.parseLong(text), 1, rate == 0 ? Long.MAX_VALUE : rate);
            }
        }
        return (double) rate;
    }
}
