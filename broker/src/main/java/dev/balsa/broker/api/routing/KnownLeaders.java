package dev.balsa.broker.api.routing;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.LeaderAndEpoch;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.metadata.PartitionImage;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.broker.replication.leadership.Leadership;
import dev.balsa.broker.replication.leadership.LeadershipTable;
import dev.balsa.raft.RaftGroupId;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Resolves partitions to leaders by joining the metadata image with the leadership table. */
public final class KnownLeaders implements LeaderLookup {
    private final MetadataSource metadata;
    private final LeadershipTable leaderships;
    private final IntPredicate isDead;
    private final IntPredicate isReachable;
    private final Consumer<RaftGroupId> onLeaderNeeded;

    /**
     * @param isDead tests a broker id; a dead broker is not returned as a leader even if no successor was elected
     * @param isReachable tests a broker id, and notices a failure seconds before {@code isDead}
     * @param onLeaderNeeded receives the groups without a reachable leader that a client has asked for
     */
    public KnownLeaders(
            MetadataSource metadata,
            LeadershipTable leaderships,
            IntPredicate isDead,
            IntPredicate isReachable,
            Consumer<RaftGroupId> onLeaderNeeded) {
        this.isReachable = isReachable;
        this.onLeaderNeeded = onLeaderNeeded;
        this.isDead = isDead;
        this.metadata = metadata;
        this.leaderships = leaderships;
    }

    @Override
    public Route find(PartitionId partition) {
        TopicImage topic = metadata.image().topic(partition.topic());
        if (topic == null) {
            return new Route.UnknownTopic();
        }
        List<PartitionImage> partitions = topic.partitions();
        if (partition.partition() < 0 || partition.partition() >= partitions.size()) {
            return new Route.UnknownPartition(partitions.size());
        }
        RaftGroupId group = partitions.get(partition.partition()).group();
        return new Route.Known(group, leaderForClient(group));
    }

    @Override
    public @Nullable Failure restoreInProgress(String topic) {
        return metadata.image().backups().restoreInProgress(topic);
    }

    /** Hastens the elections of the topic's partitions. Clients that know no leader only poll the metadata. */
    public void onRequested(TopicImage topic) {
        topic.partitions().forEach(partition -> leaderForClient(partition.group()));
    }

    private LeaderAndEpoch leaderForClient(RaftGroupId group) {
        LeaderAndEpoch leader = leader(group);
        if (!leader.isKnown() || !isReachable.test(leader.leaderId())) {
            onLeaderNeeded.accept(group);
        }
        return leader;
    }

    /** Whether this broker has a connection to the other. */
    public boolean isReachable(int brokerId) {
        return isReachable.test(brokerId);
    }

    /** Whether this broker reaches at most half of the nodes, so that it may have missed elections and changes. */
    public boolean isInMinority() {
        Set<Integer> nodes = metadata.image().brokers().keySet();
        return nodes.stream().filter(this::isReachable).count() <= nodes.size() / 2;
    }

    /**
     * Whether the broker is unreachable and others are known to lead the coordinator partitions that it hosts. This
     * holds seconds before its controller session expires. Always false without connections to a majority of the nodes,
     * since this broker may then be the one that is cut off.
     */
    public boolean hasFailedOver(int brokerId) {
        MetadataImage image = metadata.image();
        return !isReachable(brokerId)
                && !isInMinority()
                && TopicName.INTERNAL.stream()
                        .flatMap(name -> Stream.ofNullable(image.topic(name)))
                        .flatMap(topic -> topic.partitions().stream())
                        .filter(partition -> partition.brokers().contains(brokerId))
                        .map(partition -> leader(partition.group()))
                        .allMatch(leader -> leader.isKnown() && leader.leaderId() != brokerId);
    }

    /**
     * Returns the brokers of the leader and of the replicas that keep up with it. A broker that this one cannot reach
     * is left out, because a partition that has lost its majority has no leader to report it.
     */
    public List<Integer> inSync(PartitionImage partition) {
        Leadership known = leaderships.leadership(partition.group());
        int leaderId = leader(partition.group()).leaderId();
        return Stream.concat(
                        partition.currentBrokers().stream(), Stream.of(leaderId).filter(id -> id >= 0))
                .distinct()
                .filter(id -> id == leaderId
                        || (isReachable(id)
                                && (known == null || !known.outOfSync().contains(id))))
                .toList();
    }

    /** A number that grows after every change of a group's known leader, other than by its broker's death. */
    public long version() {
        return leaderships.version();
    }

    /** Returns the leader of any Raft group, including the metadata group. */
    public LeaderAndEpoch leader(RaftGroupId group) {
        Leadership leadership = leaderships.leadership(group);
        if (leadership == null) {
            return LeaderAndEpoch.UNKNOWN;
        }
        if (leadership.hasEnded() || isDead.test(leadership.brokerId())) {
            return new LeaderAndEpoch(LeaderAndEpoch.UNKNOWN_ID, leadership.term());
        }
        return new LeaderAndEpoch(leadership.brokerId(), leadership.term());
    }
}
