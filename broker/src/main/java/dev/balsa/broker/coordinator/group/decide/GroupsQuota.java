package dev.balsa.broker.coordinator.group.decide;

import dev.balsa.broker.coordinator.group.state.ClassicMember;
import dev.balsa.broker.coordinator.group.state.CommittedOffset;
import dev.balsa.broker.coordinator.group.state.Group;
import dev.balsa.broker.coordinator.group.state.GroupRecord;
import dev.balsa.broker.coordinator.group.state.GroupsState;
import dev.balsa.broker.coordinator.group.state.Member;
import dev.balsa.broker.coordinator.group.state.MemberProfile;
import dev.balsa.broker.coordinator.group.state.PartitionKey;
import dev.balsa.broker.coordinator.group.state.PendingOffsets.Pending;
import dev.balsa.broker.error.FailureException;
import dev.balsa.common.error.ErrorReason;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Limits the heap that the groups of one partition of the group topic take. Over the limit, requests that would add
 * members, subscriptions, offsets or metadata are rejected; existing members keep working. Measuring visits the whole
 * state, so it is repeated only after enough growth, and the limit may be exceeded by an eighth. Event loop only.
 */
public final class GroupsQuota {
    private static final long GROUP_BYTES = 512;
    private static final long MEMBER_BYTES = 1_024;
    private static final long MIN_OPAQUE_BYTES = 4_096;
    private static final long REBALANCE_BYTES = 512;
    /** An offset, an assigned partition or a subscribed topic, without its text. */
    private static final long ENTRY_BYTES = 128;

    /** Pending offsets per committed one that are always admitted, so that running processors keep working. */
    private static final int EXEMPT_PENDING = 2;

    private static final int MEASUREMENTS_PER_LIMIT = 8;
    /** Removals are not tracked, so a full state is measured again after this time. */
    private static final long FULL_RECHECK_MS = 1_000;

    private final long limitBytes;
    private long grownBytes;
    private long measuredAtMs;
    private boolean isFull;

    public GroupsQuota(long limitBytes) {
        this.limitBytes = limitBytes;
        // Forces the first measurement.
        this.grownBytes = limitBytes;
    }

    /** @throws FailureException {@code GROUP_FULL} if the records enlarge a state that is over the limit */
    void check(GroupsState state, List<GroupRecord> records, long nowMs) throws FailureException {
        if (growth(state, records) == 0) {
            return;
        }
        if (grownBytes >= limitBytes / MEASUREMENTS_PER_LIMIT || (isFull && nowMs - measuredAtMs >= FULL_RECHECK_MS)) {
            isFull = sizeBytes(state) >= limitBytes;
            grownBytes = 0;
            measuredAtMs = nowMs;
        }
        if (isFull) {
            throw GroupErrors.failure(
                    ErrorReason.GROUP_FULL,
                    "the groups that share this group's coordinator use all of its " + limitBytes
                            + " bytes of memory; delete unused groups, or give the brokers a larger heap");
        }
    }

    /** Counts records that are about to be applied to the state. */
    void add(GroupsState state, List<GroupRecord> records) {
        grownBytes += growth(state, records);
        for (GroupRecord record : records) {
            // Rebalances are never rejected, so this estimate only brings the next measurement forward.
            if (record instanceof GroupRecord.PartitionsChanged changed) {
                grownBytes += ENTRY_BYTES
                        * (changed.assigned().size() + changed.awaited().size());
            } else if (record instanceof GroupRecord.RebalanceRecorded) {
                grownBytes += REBALANCE_BYTES;
            }
        }
    }

    private static long growth(GroupsState state, List<GroupRecord> records) {
        long bytes = 0;
        for (GroupRecord record : records) {
            Group group = state.group(record.group());
            if (record instanceof GroupRecord.OffsetsCommitted committed) {
                bytes += growth(group, committed.offsets());
            } else if (record instanceof GroupRecord.OffsetsPending pending) {
                bytes += growth(group, pending.offsets());
                for (Map.Entry<PartitionKey, CommittedOffset> entry :
                        pending.offsets().entrySet()) {
                    if (state.pending().of(pending.group(), entry.getKey()).size() >= EXEMPT_PENDING) {
                        bytes += sizeBytes(entry.getValue());
                    }
                }
            } else if (record instanceof GroupRecord.MemberStored stored) {
                bytes += growth(group, stored.profile().id(), stored.profile());
            } else if (record instanceof GroupRecord.MemberReplaced replaced) {
                bytes += growth(group, replaced.replacedId(), replaced.profile());
            } else if (record instanceof GroupRecord.ClassicMemberStored stored) {
                bytes += growth(group, stored);
            } else if (record instanceof GroupRecord.GenerationAssigned assigned && group != null) {
                bytes += growth(group, assigned);
            }
        }
        return bytes;
    }

    private static long growth(@Nullable Group group, Map<PartitionKey, CommittedOffset> offsets) {
        long bytes = group == null ? GROUP_BYTES : 0;
        for (Map.Entry<PartitionKey, CommittedOffset> entry : offsets.entrySet()) {
            CommittedOffset before = group == null ? null : group.offsets().get(entry.getKey());
            bytes += Math.max(0, sizeBytes(entry.getValue()) - (before == null ? 0 : sizeBytes(before)));
        }
        return bytes;
    }

    private static long growth(@Nullable Group group, String memberId, MemberProfile profile) {
        Member before = group == null ? null : group.member(memberId);
        return Math.max(0, sizeBytes(profile) - (before == null ? 0 : sizeBytes(before.profile())));
    }

    private static long growth(@Nullable Group group, GroupRecord.ClassicMemberStored stored) {
        String id = stored.replacedId().isEmpty() ? stored.profile().id() : stored.replacedId();
        Member before = group == null ? null : group.member(id);
        long beforeBytes =
                before == null ? 0 : sizeBytes(before.requireClassic().protocols());
        return growth(group, id, stored.profile()) + Math.max(0, sizeBytes(stored.protocols()) - beforeBytes);
    }

    private static long growth(Group group, GroupRecord.GenerationAssigned assigned) {
        long bytes = 0;
        for (GroupRecord.GenerationAssigned.Share share : assigned.shares().values()) {
            bytes += opaqueBytes(
                    share.assignment().size() + ENTRY_BYTES * share.partitions().size());
        }
        for (Member member : group.members().values()) {
            bytes -= opaqueBytes(member.requireClassic().assignment().size()
                    + ENTRY_BYTES * member.assigned().size());
        }
        return Math.max(0, bytes);
    }

    private static long sizeBytes(List<ClassicMember.Protocol> protocols) {
        return opaqueBytes(protocols.stream()
                .mapToLong(protocol -> ENTRY_BYTES
                        + protocol.name().length()
                        + protocol.metadata().size())
                .sum());
    }

    /**
     * Metadata and assignments vary between generations. A minimum charge lets most rebalances of a full state pass.
     */
    private static long opaqueBytes(long bytes) {
        return Math.max(MIN_OPAQUE_BYTES, bytes);
    }

    private static long sizeBytes(GroupsState state) {
        long bytes = 0;
        for (Map<PartitionKey, List<Pending>> group : state.pending().byGroup().values()) {
            bytes += GROUP_BYTES;
            for (List<Pending> offsets : group.values()) {
                for (Pending pending : offsets) {
                    bytes += ENTRY_BYTES + sizeBytes(pending.offset());
                }
            }
        }
        for (Map.Entry<String, Group> entry : state.groups().entrySet()) {
            Group group = entry.getValue();
            bytes += GROUP_BYTES
                    + REBALANCE_BYTES * group.history().size()
                    + ENTRY_BYTES * group.topics().size();
            for (Map.Entry<PartitionKey, CommittedOffset> offset :
                    group.offsets().entrySet()) {
                bytes += sizeBytes(offset.getValue());
            }
            for (Map.Entry<String, Member> named : group.members().entrySet()) {
                Member member = named.getValue();
                int partitions = member.assigned().size()
                        + member.revoking().size()
                        + member.awaited().size();
                bytes += sizeBytes(member.profile()) + ENTRY_BYTES * partitions;
                ClassicMember classic = member.classic();
                if (classic != null) {
                    bytes += sizeBytes(classic.protocols())
                            + opaqueBytes(classic.assignment().size());
                }
            }
        }
        return bytes;
    }

    private static long sizeBytes(CommittedOffset offset) {
        return ENTRY_BYTES + offset.metadata().length();
    }

    private static long sizeBytes(MemberProfile profile) {
        long bytes = MEMBER_BYTES + profile.subscription().pattern().length();
        for (String topic : profile.subscription().topics()) {
            bytes += ENTRY_BYTES + topic.length();
        }
        return bytes;
    }
}
