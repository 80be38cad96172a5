package dev.balsa.broker.coordinator.group.state;

import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;

/** A record in the group log. Applying it is deterministic and needs no validation. */
public sealed interface GroupRecord {
    /** Name of the group; empty if it concerns all groups of the partition. */
    String group();

    /**
     * Adds a member, or updates its profile without changing its partitions.
     *
     * @param epoch the resulting group epoch
     */
    record MemberStored(String group, MemberProfile profile, long epoch) implements GroupRecord {}

    /** Replaces a static member with a new process, which inherits its assignment but no pending revocations. */
    record MemberReplaced(String group, String replacedId, MemberProfile profile, long epoch) implements GroupRecord {}

    record MemberRemoved(String group, String memberId, long epoch) implements GroupRecord {}

    /** A static member left temporarily. */
    record MemberAway(String group, String memberId) implements GroupRecord {}

    /**
     * Replaces all partition sets of a {@link Member}.
     *
     * @param epoch the resulting member epoch; the group epoch rises to at least this
     */
    record PartitionsChanged(
            String group,
            String memberId,
            long epoch,
            SortedMap<PartitionKey, Long> assigned,
            SortedMap<PartitionKey, Long> revoking,
            SortedSet<PartitionKey> awaited)
            implements GroupRecord {
        public PartitionsChanged {
            assigned = Collections.unmodifiableSortedMap(new TreeMap<>(assigned));
            revoking = Collections.unmodifiableSortedMap(new TreeMap<>(revoking));
            awaited = Collections.unmodifiableSortedSet(new TreeSet<>(awaited));
        }
    }

    /** Records the assignor and topics from which the target assignment was computed. */
    record AssignmentMade(String group, long epoch, String assignor, SortedMap<UUID, Integer> topics)
            implements GroupRecord {
        public AssignmentMade {
            topics = Collections.unmodifiableSortedMap(new TreeMap<>(topics));
        }
    }

    record RebalanceRecorded(String group, Rebalance rebalance) implements GroupRecord {}

    /** Marks the latest rebalance as complete. */
    record RebalanceCompleted(String group) implements GroupRecord {}

    /**
     * Commits offsets, which supersede the pending offsets of the same partitions.
     *
     * @param offsets their commit time is taken from the log entry
     */
    record OffsetsCommitted(String group, SortedMap<PartitionKey, CommittedOffset> offsets) implements GroupRecord {
        public OffsetsCommitted {
            offsets = Collections.unmodifiableSortedMap(new TreeMap<>(offsets));
        }
    }

    /** Stores offsets that take effect only if the transaction commits. The group need not exist. */
    record OffsetsPending(String group, TransactionKey transaction, SortedMap<PartitionKey, CommittedOffset> offsets)
            implements GroupRecord {
        public OffsetsPending {
            offsets = Collections.unmodifiableSortedMap(new TreeMap<>(offsets));
        }
    }

    /** A transaction's marker, which commits or drops its pending offsets in all groups. */
    record TransactionEnded(TransactionKey transaction, boolean isCommitted) implements GroupRecord {
        @Override
        public String group() {
            return "";
        }
    }

    record OffsetsRemoved(String group, List<PartitionKey> partitions) implements GroupRecord {
        public OffsetsRemoved {
            partitions = List.copyOf(partitions);
        }
    }

    record GroupClaimed(String group, GroupClaim claim) implements GroupRecord {}

    record GroupRemoved(String group) implements GroupRecord {}

    /** Records the metadata on which the coordinator's decisions are based from here on. */
    record MetadataSeen(MetadataVersion version) implements GroupRecord {
        @Override
        public String group() {
            return "";
        }
    }

    /** A record that concerns members of the classic protocol. */
    sealed interface Classic extends GroupRecord {}

    /**
     * Adds or updates a member. The first member makes the group a classic one.
     *
     * @param replacedId the static member whose place and assignment it takes, or empty
     */
    record ClassicMemberStored(
            String group,
            String protocolType,
            String replacedId,
            MemberProfile profile,
            List<ClassicMember.Protocol> protocols,
            boolean hasJoined)
            implements Classic {
        public ClassicMemberStored {
            protocols = List.copyOf(protocols);
        }
    }

    /** Changes a classic group to server-side assignment. The members that have joined start this generation. */
    record GroupUpgraded(String group, long generation) implements Classic {}

    /**
     * Changes a group whose members all use the classic protocol to a classic group in its join phase.
     *
     * @param knownEpoch members of later generations still await the response to their join, and count as joined
     */
    record GroupDowngraded(String group, long knownEpoch) implements Classic {}

    /** Starts a generation for one stored member of a mixed group, which from now on is a classic member. */
    record MixedMemberJoined(String group, String memberId, List<ClassicMember.Protocol> protocols, long generation)
            implements Classic {
        public MixedMemberJoined {
            protocols = List.copyOf(protocols);
        }
    }

    /** Fixes what a classic member of a mixed group receives in its generation: the partitions of its current epoch. */
    record MixedMemberSynced(String group, String memberId, Bytes assignment) implements Classic {}

    /** Asks all members to join again. */
    record JoinPhaseStarted(String group) implements Classic {}

    /** Ends the join phase. An {@link AssignmentMade} record names the selected protocol. */
    record GenerationStarted(String group, long generation, String leaderId) implements Classic {}

    /**
     * Stores the leader's assignment and completes the rebalance.
     *
     * @param shares by member id; a missing member receives nothing
     */
    record GenerationAssigned(String group, SortedMap<String, Share> shares) implements Classic {
        /** @param partitions the content of a consumer's assignment, for monitoring only */
        public record Share(Bytes assignment, SortedSet<PartitionKey> partitions) {
            static final Share NONE = new Share(Bytes.EMPTY, new TreeSet<>());

            public Share {
                partitions = Collections.unmodifiableSortedSet(new TreeSet<>(partitions));
            }
        }

        public GenerationAssigned {
            shares = Collections.unmodifiableSortedMap(new TreeMap<>(shares));
        }
    }
}
