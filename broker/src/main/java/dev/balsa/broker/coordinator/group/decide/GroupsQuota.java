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
import dev.balsa.broker.coordinator.group.state.TransactionKey;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.limit.FairShares;
import dev.balsa.broker.limit.FifoHolders;
import dev.balsa.broker.limit.GrowthShares;
import dev.balsa.broker.limit.Holding;
import dev.balsa.broker.limit.Limit;
import dev.balsa.common.error.ErrorReason;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Limits the heap and the storage that the groups of one partition of the group topic take. Over a limit, requests that
 * would add groups, members, subscriptions, offsets or metadata are rejected; existing members keep working. Cached
 * groups without members do not count toward the heap. Measuring the heap visits the whole state, so it is repeated
 * only after enough growth, and that limit may be exceeded by an eighth. Each principal gets a fair share of
 * both. Event loop only, except for {@link #usedBytes} and the largest holders.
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
    private final GroupOwners owners = new GroupOwners();
    private final GrowthShares stored = new GrowthShares();
    private final StoredOwners storedOwners;

    /** Of the groups without members that await their eviction. */
    private final GrowthShares unsaved = new GrowthShares();

    private final FifoHolders unsavedHolders = new FifoHolders(unsaved::add);

    /** Of the heap, at the last measurement. */
    private volatile FairShares principals = new FairShares();

    /** The part of the heap whose principals are unknown. */
    private long inheritedBytes;

    private long largestIdleBytes;
    private long grownBytes;
    private long measuredAtMs;
    private volatile long usedBytes;

    /** @param term of the leader */
    public GroupsQuota(GroupSettings settings, long term) {
        this.storedOwners = new StoredOwners(stored, term);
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
        Group existing = state.group(group);
        checkStored(state, storedOwners.ownerOr(existing, principal), existing == null);
        // Offsets count to the group's principal, whoever commits them.
        boolean addsOffsets = records.stream().anyMatch(GroupRecord.OffsetsCommitted.class::isInstance);
        String owner = addsOffsets ? Objects.requireNonNullElse(owners.ofGroup(group), principal) : principal;
        if (grownBytes >= measurementStepBytes(principal)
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
            // What a new leader has inherited counts only until its members send a heartbeat.
            boolean isCertain = !principals.admits(owner, 0, limitBytes - usedBytes);
            throw Limit.GROUP_MEMORY
                    .overShare(isCertain ? ErrorReason.GROUP_FULL : ErrorReason.THROTTLED, owner)
                    .toException();
        }
        // Not GROUP_FULL, which ends a Kafka consumer: the requests that fill the heap may finish at any moment.
        if (settings.isHeapShort().getAsBoolean()) {
            throw Limit.GROUP_MEMORY
                    .failure(ErrorReason.THROTTLED, "the heap of this group's coordinator is in use")
                    .toException();
        }
    }

    private void checkStored(GroupsState state, String principal, boolean isNewGroup) throws FailureException {
        long bytes = state.groups().sizes().bytes();
        long maxBytes = settings.maxStoredBytes();
        // Existing groups may go on growing, up to twice the limit. That must not keep out the groups of others.
        if (stored.admitsOverdraft(principal, GROUP_BYTES, bytes, maxBytes)) {
            return;
        }
        if (bytes / (isNewGroup ? 1 : 2) >= maxBytes) {
            throw Limit.STORED_GROUPS
                    .failure(ErrorReason.GROUP_FULL, "this group's coordinator has no room for more groups or offsets")
                    .toException();
        }
        if (!stored.admits(principal, 0, bytes, isNewGroup ? maxBytes : 2 * Math.min(maxBytes, Long.MAX_VALUE / 2))) {
            throw Limit.STORED_GROUPS
                    .overShare(ErrorReason.GROUP_FULL, principal)
                    .toException();
        }
    }

    /** A principal must not take the room of the others between two measurements. */
    private long measurementStepBytes(String principal) {
        long roomBytes = principal.equals(FairShares.ANONYMOUS)
                ? limitBytes
                : Math.max(limitBytes - usedBytes, limitBytes / MEASUREMENTS_PER_LIMIT);
        return roomBytes / MEASUREMENTS_PER_LIMIT;
    }

    /** @throws FailureException {@code THROTTLED} if the group is not in the heap, and too many await their eviction */
    void checkLoad(GroupsState state, String group, String principal) throws FailureException {
        long unsavedBytes = unsavedBytes(state);
        unsavedHolders.resize(unsavedBytes);
        // Below this, neither limit nor share applies.
        if (unsavedBytes <= limitBytes / 8 || group.isEmpty() || state.groups().getResident(group) != null) {
            return;
        }
        long maxBytes = settings.isHeapShort().getAsBoolean() ? limitBytes / 4 : limitBytes;
        if (unsavedBytes >= maxBytes) {
            throw Limit.GROUP_MEMORY
                    .failure(ErrorReason.THROTTLED, "groups arrive faster than the coordinator saves them")
                    .toException();
        }
        if (!unsaved.admits(principal, 0, unsavedBytes, maxBytes)) {
            throw Limit.GROUP_MEMORY.overShare(ErrorReason.THROTTLED, principal).toException();
        }
    }

    private long unsavedBytes(GroupsState state) {
        return Math.max(0, state.groups().sizes().idleBytes() - settings.cacheBytes() - largestIdleBytes);
    }

    /** Notes the principal of the group, the member or the producer that an accepted request names. */
    void attribute(GroupsState state, GroupRequest request, String principal) {
        owners.attribute(state, request, principal);
    }

    void beginRound(GroupsState state) {
        storedOwners.beginRound(state);
    }

    /** Charges the principal for the groups that await their eviction in the second state, but not in the first. */
    void chargeUnsaved(String principal, GroupsState before, GroupsState after) {
        unsavedHolders.resize(unsavedBytes(before));
        if (unsavedBytes(after) > unsavedBytes(before)) {
            unsavedHolders.add(principal, unsavedBytes(after) - unsavedBytes(before));
        }
        unsavedHolders.resize(unsavedBytes(after));
    }

    /** Counts the stored bytes by which the records have changed the state, and returns the records to add for that. */
    List<GroupRecord> chargeStored(String principal, List<GroupRecord> records, GroupsState before, GroupsState after) {
        String payer = principal;
        Set<String> names = new LinkedHashSet<>();
        for (GroupRecord record : records) {
            if (record instanceof GroupRecord.TransactionEnded(TransactionKey transaction, boolean isCommitted)) {
                if (isCommitted) {
                    // The marker comes from a broker, on behalf of the producer.
                    payer = Objects.requireNonNullElse(owners.ofProducer(transaction.producerId()), principal);
                    before.pending().targets(transaction).forEach(target -> names.add(target.group()));
                }
            } else if (!record.group().isEmpty()) {
                names.add(record.group());
            }
        }
        return storedOwners.charge(payer, names, before, after);
    }

    /** The principal with the most heap. Thread-safe. */
    public Holding largestInMemory() {
        return principals.largest(limitBytes - usedBytes);
    }

    /** The principal that has stored the most under this leader. Thread-safe. */
    public Holding largestStored(GroupsState state) {
        return stored.largest(state.groups().sizes().bytes(), settings.maxStoredBytes());
    }

    private boolean isOverShare(String principal) {
        long heldBytes = principals.held(principal);
        long freeBytes = limitBytes - usedBytes;
        return heldBytes > 0
                && FairShares.headroom(GrowthShares.charged(heldBytes, inheritedBytes, freeBytes)) > freeBytes;
    }

    private void measure(GroupsState state, long nowMs) {
        largestIdleBytes = 0;
        inheritedBytes = 0;
        owners.retain(state);
        var shares = new FairShares();
        long bytes = 0;
        for (Map<PartitionKey, List<Pending>> group : state.pending().byGroup().values()) {
            long groupBytes = GROUP_BYTES;
            for (List<Pending> offsets : group.values()) {
                for (Pending pending : offsets) {
                    String owner = owners.ofProducer(pending.transaction().producerId());
                    bytes += count(shares, owner, groupBytes + ENTRY_BYTES + sizeBytes(pending.offset()));
                    groupBytes = 0;
                }
            }
        }
        for (Group group : state.groups().resident()) {
            if (group.members().isEmpty()) {
                largestIdleBytes = Math.max(largestIdleBytes, group.sizeBytes());
                continue;
            }
            bytes += count(shares, owners.ofGroup(group.name()), group.sizeBytes());
            for (Map.Entry<String, Member> named : group.members().entrySet()) {
                bytes += count(shares, owners.ofMember(group.name(), named.getKey()), sizeBytes(named.getValue()));
            }
        }
        principals = shares;
        // A group is read as a whole, so one that exceeds the cache counts even without members.
        usedBytes = bytes + (largestIdleBytes > settings.cacheBytes() ? largestIdleBytes : 0);
        grownBytes = 0;
        measuredAtMs = nowMs;
    }

    private long count(FairShares shares, @Nullable String owner, long bytes) {
        if (owner == null) {
            inheritedBytes += bytes;
        } else {
            shares.add(owner, bytes);
        }
        return bytes;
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
            bytes += sizeBytes(named.getValue());
        }
        return bytes;
    }

    private static long sizeBytes(Member member) {
        int partitions = member.assigned().size()
                + member.revoking().size()
                + member.awaited().size();
        long bytes = sizeBytes(member.profile()) + ENTRY_BYTES * partitions;
        ClassicMember classic = member.classic();
        return classic == null
                ? bytes
                : bytes
                        + sizeBytes(classic.protocols())
                        + opaqueBytes(classic.assignment().size());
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
