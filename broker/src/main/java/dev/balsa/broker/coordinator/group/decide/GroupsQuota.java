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
import dev.balsa.broker.limit.FairShares;
import dev.balsa.broker.limit.Limit;
import dev.balsa.common.error.ErrorReason;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Limits the heap and the storage that the groups of one partition of the group topic take. Over a limit, requests that
 * would add groups, members, subscriptions, offsets or metadata are rejected; existing members keep working. Cached
 * groups without members do not count toward the heap. Measuring the heap visits the whole state, so it is repeated
 * only after enough growth, and that limit may be exceeded by an eighth. Event loop only, except for {@link
 * #usedBytes}.
 */
public final class GroupsQuota {
    private static final long GROUP_BYTES = Group.BASE_BYTES;
    private static final long MEMBER_BYTES = 1_024;
    private static final long MIN_OPAQUE_BYTES = 4_096;
    private static final long REBALANCE_BYTES = Group.REBALANCE_BYTES;
    /** An offset, an assigned partition or a subscribed topic, without its text. */
    private static final long ENTRY_BYTES = Group.ENTRY_BYTES;

    /** Pending offsets per committed one that are always admitted, so that running processors keep working. */
    private static final int EXEMPT_PENDING = 2;

    private static final int MEASUREMENTS_PER_LIMIT = 8;
    /** Removals are not tracked, so a full state is measured again after this time. */
    private static final long FULL_RECHECK_MS = 1_000;

    private static final long REPORT_INTERVAL_MS = 5_000;

    private final GroupSettings settings;
    private final long limitBytes;
    /** For each group with members, the first principal with credentials that has used it under this leader. */
    private final Map<String, String> owners = new HashMap<>();

    private FairShares principals = new FairShares();
    private long largestIdleBytes;
    private long grownBytes;
    private long measuredAtMs;
    private volatile long usedBytes;

    public GroupsQuota(GroupSettings settings) {
        this.settings = settings;
        this.limitBytes = settings.maxStateBytes();
        // Forces the first measurement.
        this.grownBytes = limitBytes;
    }

    /** The heap at the last measurement. */
    public long usedBytes() {
        return usedBytes;
    }

    /** The longest time between two calls of {@link #refresh} while the state is unchanged. */
    public long sleepNanos() {
        return grownBytes > 0 || usedBytes > 0 ? TimeUnit.MILLISECONDS.toNanos(REPORT_INTERVAL_MS) : Long.MAX_VALUE;
    }

    /** Keeps {@link #usedBytes} current while no request makes the state grow. */
    public void refresh(GroupsState state, long nowMs) {
        if ((grownBytes > 0 || usedBytes > 0) && Math.abs(nowMs - measuredAtMs) >= REPORT_INTERVAL_MS) {
            measure(state, nowMs);
        }
    }

    /** @throws FailureException {@code GROUP_FULL} if the records enlarge a state that is over a limit */
    void check(GroupsState state, String group, String principal, List<GroupRecord> records, long nowMs)
            throws FailureException {
        if (growth(state, records) == 0) {
            return;
        }
        // Existing groups may go on growing, up to twice the limit.
        if (state.groups().sizes().bytes() / (state.group(group) == null ? 1 : 2) >= settings.maxStoredBytes()) {
            throw Limit.STORED_GROUPS
                    .failure(ErrorReason.GROUP_FULL, "this group's coordinator has no room for more groups or offsets")
                    .toException();
        }
        String owner = owners.getOrDefault(group, principal);
        if (grownBytes >= limitBytes / MEASUREMENTS_PER_LIMIT
                || ((usedBytes >= limitBytes || isOverShare(owner)) && nowMs - measuredAtMs >= FULL_RECHECK_MS)) {
            measure(state, nowMs);
        }
        if (usedBytes >= limitBytes) {
            throw Limit.GROUP_MEMORY
                    .failure(
                            ErrorReason.GROUP_FULL,
                            "the groups that share this group's coordinator use all of its " + limitBytes
                                    + " bytes of memory")
                    .toException();
        }
        if (isOverShare(owner)) {
            throw Limit.GROUP_MEMORY
                    .failure(
                            ErrorReason.GROUP_FULL,
                            "the groups of this principal use their fair share of the coordinator's memory")
                    .toException();
        }
        // Not GROUP_FULL, which ends a Kafka consumer: the requests that fill the heap may finish at any moment.
        if (settings.isHeapShort().getAsBoolean()) {
            throw Limit.GROUP_MEMORY
                    .failure(ErrorReason.THROTTLED, "the heap of this group's coordinator is in use")
                    .toException();
        }
    }

    /** @throws FailureException {@code THROTTLED} if the group is not in the heap, and too many await their eviction */
    void checkLoad(GroupsState state, String group) throws FailureException {
        long unsavedBytes = state.groups().sizes().idleBytes() - settings.cacheBytes() - largestIdleBytes;
        if (unsavedBytes >= limitBytes / 4
                && (unsavedBytes >= limitBytes || settings.isHeapShort().getAsBoolean())
                && !group.isEmpty()
                && state.groups().getResident(group) == null) {
            throw Limit.GROUP_MEMORY
                    .failure(ErrorReason.THROTTLED, "groups arrive faster than the coordinator saves them")
                    .toException();
        }
    }

    /** Charges a group with members to the principal, unless it is charged to one already. */
    void attribute(GroupsState state, String name, String principal) {
        Group group =
                principal.equals(FairShares.ANONYMOUS) ? null : state.groups().getResident(name);
        if (group != null && !group.members().isEmpty()) {
            owners.putIfAbsent(name, principal);
        }
    }

    private boolean isOverShare(String principal) {
        return !principals.admits(principal, 0, limitBytes - usedBytes);
    }

    private void measure(GroupsState state, long nowMs) {
        largestIdleBytes = 0;
        principals = new FairShares();
        Map<String, String> earlierOwners = Map.copyOf(owners);
        owners.clear();
        long bytes = pendingBytes(state);
        for (Group group : state.groups().resident()) {
            if (group.members().isEmpty()) {
                largestIdleBytes = Math.max(largestIdleBytes, group.sizeBytes());
                continue;
            }
            long groupBytes = sizeBytes(group);
            bytes += groupBytes;
            String owner = earlierOwners.get(group.name());
            if (owner != null) {
                owners.put(group.name(), owner);
                principals.add(owner, groupBytes);
            }
        }
        // A group is read as a whole, so one that exceeds the cache counts even without members.
        usedBytes = bytes + (largestIdleBytes > settings.cacheBytes() ? largestIdleBytes : 0);
        grownBytes = 0;
        measuredAtMs = nowMs;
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
            } else if (record instanceof GroupRecord.MixedMemberJoined joined) {
                bytes += growth(group, joined.memberId(), joined.protocols());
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
        return growth(group, id, stored.profile()) + growth(group, id, stored.protocols());
    }

    private static long growth(@Nullable Group group, String memberId, List<ClassicMember.Protocol> protocols) {
        Member before = group == null ? null : group.classicMember(memberId);
        long beforeBytes =
                before == null ? 0 : sizeBytes(before.requireClassic().protocols());
        return Math.max(0, sizeBytes(protocols) - beforeBytes);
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

    /** Measures the groups with members, and the pending offsets. */
    public static long activeBytes(GroupsState state) {
        long bytes = pendingBytes(state);
        for (Group group : state.groups().resident()) {
            bytes += group.members().isEmpty() ? 0 : sizeBytes(group);
        }
        return bytes;
    }

    private static long pendingBytes(GroupsState state) {
        long bytes = 0;
        for (Map<PartitionKey, List<Pending>> group : state.pending().byGroup().values()) {
            bytes += GROUP_BYTES;
            for (List<Pending> offsets : group.values()) {
                for (Pending pending : offsets) {
                    bytes += ENTRY_BYTES + sizeBytes(pending.offset());
                }
            }
        }
        return bytes;
    }

    /** Measures a group with its members. */
    public static long sizeBytes(Group group) {
        long bytes = group.sizeBytes();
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
