package dev.balsa.broker.coordinator.group.decide;

import dev.balsa.broker.coordinator.group.state.Bytes;
import dev.balsa.broker.coordinator.group.state.ClassicGroup;
import dev.balsa.broker.coordinator.group.state.ClassicMember;
import dev.balsa.broker.coordinator.group.state.CommittedOffset;
import dev.balsa.broker.coordinator.group.state.GroupEvent;
import dev.balsa.broker.coordinator.group.state.MemberProfile;
import dev.balsa.broker.coordinator.group.state.PartitionKey;
import dev.balsa.broker.coordinator.group.state.Subscription;
import dev.balsa.broker.coordinator.group.state.TransactionKey;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** A request to the coordinator, from a client or from the coordinator's own timers. */
public sealed interface GroupRequest {
    String group();

    /**
     * A member heartbeat; epoch 0 joins the group.
     *
     * @param subscription null if unchanged
     * @param owned null if the member reports no ownership
     * @param lastEpoch the previous epoch of a rejoining member, otherwise 0
     * @param sessionTimeoutMs 0 for unchanged or default, as for the next two parameters
     * @param assignor not yet validated; empty for unchanged or no preference
     * @param isIncremental whether the client reports its partitions only when they change, and has one heartbeat in
     *     flight, as Kafka clients do. Kafka's rules for names and static members then apply.
     * @param sharePrincipal the principal of a share consumer; empty for any other sender
     */
    record Heartbeat(
            String group,
            String memberId,
            long memberEpoch,
            String instanceId,
            @Nullable Subscription subscription,
            @Nullable Owned owned,
            long lastEpoch,
            int sessionTimeoutMs,
            int heartbeatIntervalMs,
            int rebalanceTimeoutMs,
            String assignor,
            String clientId,
            String clientHost,
            boolean isIncremental,
            String sharePrincipal)
            implements GroupRequest {
        /** The heartbeat of a member of a consumer group. */
        public Heartbeat(
                String group,
                String memberId,
                long memberEpoch,
                String instanceId,
                @Nullable Subscription subscription,
                @Nullable Owned owned,
                long lastEpoch,
                int sessionTimeoutMs,
                int heartbeatIntervalMs,
                int rebalanceTimeoutMs,
                String assignor,
                String clientId,
                String clientHost,
                boolean isIncremental) {
            this(
                    group,
                    memberId,
                    memberEpoch,
                    instanceId,
                    subscription,
                    owned,
                    lastEpoch,
                    sessionTimeoutMs,
                    heartbeatIntervalMs,
                    rebalanceTimeoutMs,
                    assignor,
                    clientId,
                    clientHost,
                    isIncremental,
                    "");
        }

        public boolean isShare() {
            return !sharePrincipal.isEmpty();
        }

        /** The heartbeat of a member of a share group, which reports no partitions. */
        public static Heartbeat share(
                String group,
                String memberId,
                long memberEpoch,
                @Nullable Subscription subscription,
                int sessionTimeoutMs,
                int heartbeatIntervalMs,
                String clientId,
                String clientHost,
                String principal) {
            return new Heartbeat(
                    group,
                    memberId,
                    memberEpoch,
                    "",
                    subscription,
                    null,
                    0,
                    sessionTimeoutMs,
                    heartbeatIntervalMs,
                    0,
                    "",
                    clientId,
                    clientHost,
                    true,
                    principal);
        }

        public Heartbeat withSubscription(@Nullable Subscription changed) {
            return with(memberEpoch, changed, owned);
        }

        public Heartbeat withOwned(long epoch, Owned changed) {
            return with(epoch, subscription, changed);
        }

        private Heartbeat with(long epoch, @Nullable Subscription topics, @Nullable Owned partitions) {
            return new Heartbeat(
                    group,
                    memberId,
                    epoch,
                    instanceId,
                    topics,
                    partitions,
                    lastEpoch,
                    sessionTimeoutMs,
                    heartbeatIntervalMs,
                    rebalanceTimeoutMs,
                    assignor,
                    clientId,
                    clientHost,
                    isIncremental,
                    sharePrincipal);
        }
    }

    /**
     * The partitions that a member reports as owned.
     *
     * @param byName partitions given by topic name only; resolve them with metadata at least as recent as the
     *     assignment
     */
    record Owned(SortedSet<PartitionKey> partitions, SortedMap<String, SortedSet<Integer>> byName) {
        public Owned {
            partitions = Collections.unmodifiableSortedSet(new TreeSet<>(partitions));
            byName = Collections.unmodifiableSortedMap(new TreeMap<>(byName));
        }

        public static Owned of(SortedSet<PartitionKey> partitions) {
            return new Owned(partitions, new TreeMap<>());
        }

        /** Omits partitions of deleted topics, which no other member can be waiting for. */
        SortedSet<PartitionKey> resolve(TopicCatalog catalog) {
            SortedSet<PartitionKey> all = new TreeSet<>(partitions);
            byName.forEach((name, numbers) -> {
                TopicCatalog.Topic topic = catalog.byName(name);
                if (topic != null) {
                    numbers.forEach(number -> all.add(new PartitionKey(topic.id(), number)));
                }
            });
            return all;
        }
    }

    /**
     * @param instanceId must be the member's, unless empty
     * @param keepPartitions set by a static member that intends to return
     */
    record Leave(
            String group, String memberId, String instanceId, long memberEpoch, boolean keepPartitions, String cause)
            implements GroupRequest {
        public Leave(String group, String memberId, long memberEpoch, boolean keepPartitions, String cause) {
            this(group, memberId, "", memberEpoch, keepPartitions, cause);
        }
    }

    /**
     * Removes a member that timed out.
     *
     * @param overdue for {@code REBALANCE_TIMEOUT}: the partitions not revoked in time, with their assignment epochs;
     *     empty for a classic member that did not join or sync in time
     */
    record Expire(
            String group, String memberId, GroupEvent.Cause cause, SortedMap<PartitionKey, Long> overdue, String detail)
            implements GroupRequest {
        public Expire {
            overdue = Collections.unmodifiableSortedMap(new TreeMap<>(overdue));
        }
    }

    /**
     * @param memberId empty for a commit without group membership
     * @param instanceId empty for dynamic members, or if omitted
     * @param committerId the client that {@code sequence} counts the commits of; 0 if it counts those of the member
     */
    record Commit(
            String group,
            String memberId,
            String instanceId,
            long memberEpoch,
            long committerId,
            long sequence,
            List<Offset> offsets)
            implements GroupRequest {
        public Commit {
            offsets = List.copyOf(offsets);
        }

        public Commit(
                String group,
                String memberId,
                String instanceId,
                long memberEpoch,
                long sequence,
                List<Offset> offsets) {
            this(group, memberId, instanceId, memberEpoch, /* committerId= */ 0, sequence, offsets);
        }

        public Commit withOffsets(List<Offset> others) {
            return new Commit(group, memberId, instanceId, memberEpoch, committerId, sequence, others);
        }

        /**
         * @param topicId null to resolve the topic by name
         * @param expected the committed offset that this one must replace, or {@link #NONE}; empty for any
         */
        public record Offset(
                String topic,
                @Nullable UUID topicId,
                int partition,
                long offset,
                int leaderEpoch,
                String metadata,
                OptionalLong expected,
                Action action) {
            public enum Action {
                /** Rejects a negative offset. */
                STORE,
                /** Also stores a negative offset, as Kafka does. */
                STORE_ANY,
                /** Stores the offset as a mirror's; not within a transaction. */
                IMPORT,
                /** Removes the committed offset; not within a transaction. */
                REMOVE
            }

            /** Expects that the group has no offset for the partition. */
            public static final long NONE = -1;

            public Offset(
                    String topic,
                    @Nullable UUID topicId,
                    int partition,
                    long offset,
                    int leaderEpoch,
                    String metadata) {
                this(topic, topicId, partition, offset, leaderEpoch, metadata, OptionalLong.empty());
            }

            public Offset(
                    String topic,
                    @Nullable UUID topicId,
                    int partition,
                    long offset,
                    int leaderEpoch,
                    String metadata,
                    OptionalLong expected) {
                this(topic, topicId, partition, offset, leaderEpoch, metadata, expected, Action.STORE);
            }

            public Offset allowingNegative() {
                return new Offset(topic, topicId, partition, offset, leaderEpoch, metadata, expected, Action.STORE_ANY);
            }

            public static Offset removal(String topic, @Nullable UUID topicId, int partition) {
                return new Offset(
                        topic,
                        topicId,
                        partition,
                        0,
                        CommittedOffset.NO_EPOCH,
                        "",
                        OptionalLong.empty(),
                        Action.REMOVE);
            }

            public TopicCatalog.@Nullable Topic findTopic(TopicCatalog catalog) {
                return topicId == null ? catalog.byName(topic) : catalog.byId(topicId);
            }
        }
    }

    /** Offsets that stay pending until the marker. The transaction coordinator must already know of them. */
    record CommitInTransaction(TransactionKey transaction, Commit commit) implements GroupRequest {
        @Override
        public String group() {
            return commit.group();
        }
    }

    /** A transaction's marker, which concerns all groups. Idempotent. */
    record EndTransaction(TransactionKey transaction, boolean isCommitted) implements GroupRequest {
        @Override
        public String group() {
            return "";
        }
    }

    /** Sets offsets from outside the group, which must have no members. */
    record SetOffsets(String group, SortedMap<PartitionKey, CommittedOffset> offsets) implements GroupRequest {
        public SetOffsets {
            offsets = Collections.unmodifiableSortedMap(new TreeMap<>(offsets));
        }
    }

    /** Sets offsets from a backup, whatever the group's members. Their topics must still be under restore. */
    record ImportOffsets(String group, SortedMap<PartitionKey, CommittedOffset> offsets) implements GroupRequest {}

    /** Replaces offsets of a group without members, all or none, if they have not changed since the caller's read. */
    record ReplaceOffsets(String group, List<Replacement> replacements) implements GroupRequest {
        /**
         * @param expectedOffset empty if the group must have none
         * @param expectedCommittedAtMs tells a new commit of the same offset from the one that the caller has read
         */
        public record Replacement(Commit.Offset offset, OptionalLong expectedOffset, long expectedCommittedAtMs) {
            boolean expects(@Nullable CommittedOffset present) {
                return (present == null || !present.isPosition())
                        ? expectedOffset.isEmpty()
                        : expectedOffset.equals(OptionalLong.of(present.offset()))
                                && expectedCommittedAtMs == present.committedAtMs();
            }
        }
    }

    record RemoveOffsets(String group, List<PartitionKey> partitions) implements GroupRequest {
        public RemoveOffsets {
            partitions = List.copyOf(partitions);
        }
    }

    /** A member leaves a share group. */
    record ShareLeave(String group, String memberId, String principal) implements GroupRequest {}

    record RemoveGroup(String group) implements GroupRequest {}

    /** Makes every member revoke all of its partitions and join or wait for them again. For fault injection. */
    record RevokeAll(String group) implements GroupRequest {}

    /** Checks for created, deleted or expanded topics. */
    record CheckTopics(String group) implements GroupRequest {}

    /** @param logTimeMs the current time according to entry timestamps */
    record ExpireOffsets(String group, long logTimeMs) implements GroupRequest {}

    /**
     * Expires the offsets of topics that the members no longer subscribe to.
     *
     * @param logTimeMs the current time according to entry timestamps
     */
    record ExpireTopics(String group, Set<UUID> topicIds, long logTimeMs) implements GroupRequest {}

    /**
     * Removes a member of either type of group, whatever its epoch.
     *
     * @param memberId may be empty if the instance id is given
     */
    record RemoveMember(String group, String memberId, String instanceId, String cause) implements GroupRequest {}

    /** A request of a member that uses the classic protocol. An instance id is empty if omitted. */
    sealed interface Classic extends GroupRequest {
        String memberId();
    }

    /**
     * Asks to be part of the next generation. If no rebalance is needed, the member receives the current one.
     *
     * @param profile its subscription is empty unless the protocol type is {@code consumer}
     */
    record ClassicJoin(
            String group,
            IdOrigin origin,
            MemberProfile profile,
            String protocolType,
            List<ClassicMember.Protocol> protocols)
            implements Classic {
        /** The origin of the member id in the profile. */
        public enum IdOrigin {
            /** The client sent it. */
            CLIENT,
            /** The broker made it for a client without one, which joins immediately. */
            GENERATED,
            /** The broker made it for a client without one, which must repeat its join with this id (KIP-394). */
            OFFERED
        }

        public ClassicJoin {
            protocols = List.copyOf(protocols);
        }

        @Override
        public String memberId() {
            return profile.id();
        }

        /** Returns this join as that of a new member. */
        public ClassicJoin asNewMember() {
            return new ClassicJoin(group, IdOrigin.GENERATED, profile, protocolType, protocols);
        }
    }

    /**
     * Asks for the member's assignment.
     *
     * @param protocolType compared with the group's unless empty, as is {@code protocol} (KIP-559)
     * @param assignments by member id; ignored unless the sender is the leader
     */
    record ClassicSync(
            String group,
            String memberId,
            String instanceId,
            long generation,
            String protocolType,
            String protocol,
            Map<String, Assignment> assignments)
            implements Classic {
        /** @param partitions the partitions that a consumer's assignment names, by topic */
        public record Assignment(Bytes content, Map<String, List<Integer>> partitions) {}
    }

    /** Renews the session. Fails with {@code REBALANCE_IN_PROGRESS} if the member must join again. */
    record ClassicHeartbeat(String group, String memberId, String instanceId, long generation) implements Classic {}

    /** Stops waiting for the members that have held up a phase of a classic group for the rebalance timeout. */
    record PhaseTimeout(String group, long generation, ClassicGroup.Phase phase) implements GroupRequest {}
}
