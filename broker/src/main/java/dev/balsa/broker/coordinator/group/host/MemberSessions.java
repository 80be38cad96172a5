package dev.balsa.broker.coordinator.group.host;

import dev.balsa.broker.coordinator.group.decide.GroupRequest;
import dev.balsa.broker.coordinator.group.state.Group;
import dev.balsa.broker.coordinator.group.state.GroupEvent.Cause;
import dev.balsa.broker.coordinator.group.state.GroupRecord;
import dev.balsa.broker.coordinator.group.state.GroupsState;
import dev.balsa.broker.coordinator.group.state.Member;
import dev.balsa.broker.coordinator.group.state.PartitionKey;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Tracks session and rebalance timeouts. Not replicated: a new leader restarts every session. Each tick counts for at
 * most {@link #MAX_STEP_NANOS}, so a paused process or busy event loop does not expire members whose heartbeats it
 * could not process. Event loop only.
 */
final class MemberSessions {
    static final long MAX_STEP_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    /** @param ownedSince the assignment epoch, which distinguishes successive assignments of the partition */
    private record Revocation(long ownedSince, long requestedNanos) {}

    private final Map<MemberKey, Long> lastHeartbeatNanos = new LinkedHashMap<>();
    /** Each partition has its own timer, which later revocations do not reset. */
    private final Map<MemberKey, SortedMap<PartitionKey, Revocation>> revocations = new LinkedHashMap<>();

    /** Since when each classic member of a mixed group owes its next join or sync. */
    private final Map<MemberKey, Long> outOfSyncNanos = new HashMap<>();

    private long elapsedNanos;
    private long tickedNanos;

    MemberSessions(GroupsState state, long nowNanos) {
        tickedNanos = nowNanos;
        for (Group group : state.groups().resident()) {
            for (Map.Entry<String, Member> member : group.members().entrySet()) {
                MemberKey key = new MemberKey(group.name(), member.getKey());
                lastHeartbeatNanos.put(key, 0L);
                trackRevocations(key, member.getValue());
            }
        }
    }

    /** Returns the time counted since this replica became leader. */
    long elapsedNanos() {
        return elapsedNanos;
    }

    /** Renews the session, unless the sender is unknown or fenced. */
    void onHeartbeat(MemberKey key, long epoch, GroupsState state) {
        Member member = member(state, key.group(), key.memberId());
        if (member != null && epoch <= member.epoch()) {
            lastHeartbeatNanos.put(key, elapsedNanos);
        }
    }

    /** Renews the session of a classic member, unless it has missed a generation. */
    void onClassicRequest(MemberKey key, long generation, GroupsState state) {
        Member member = member(state, key.group(), key.memberId());
        if (member != null
                && member.classic() != null
                && generation == member.classic().generation()) {
            renew(key);
        }
    }

    /** Renews the session if there is one. */
    void renew(MemberKey key) {
        lastHeartbeatNanos.replace(key, elapsedNanos);
    }

    boolean isExpired(MemberKey key, GroupsState state) {
        Member member = member(state, key.group(), key.memberId());
        return member != null && heartbeatAgeMs(key) >= member.profile().sessionTimeoutMs();
    }

    private long heartbeatAgeMs(MemberKey key) {
        return TimeUnit.NANOSECONDS.toMillis(elapsedNanos - lastHeartbeatNanos.getOrDefault(key, elapsedNanos));
    }

    boolean isEmpty() {
        return lastHeartbeatNanos.isEmpty();
    }

    void tick(long nowNanos) {
        elapsedNanos += Math.clamp(nowNanos - tickedNanos, 0, MAX_STEP_NANOS);
        tickedNanos = nowNanos;
    }

    /** @param state the state after applying the record */
    void onApplied(GroupRecord record, GroupsState state) {
        switch (record) {
            case GroupRecord.MemberStored stored ->
                lastHeartbeatNanos.putIfAbsent(
                        new MemberKey(stored.group(), stored.profile().id()), elapsedNanos);
            case GroupRecord.MemberReplaced replaced -> {
                remove(new MemberKey(replaced.group(), replaced.replacedId()));
                lastHeartbeatNanos.putIfAbsent(
                        new MemberKey(replaced.group(), replaced.profile().id()), elapsedNanos);
            }
            case GroupRecord.MemberRemoved removed -> remove(new MemberKey(removed.group(), removed.memberId()));
            case GroupRecord.PartitionsChanged changed -> {
                Member member = member(state, changed.group(), changed.memberId());
                if (member != null) {
                    trackRevocations(new MemberKey(changed.group(), changed.memberId()), member);
                }
            }
            case GroupRecord.ClassicMemberStored stored -> {
                remove(new MemberKey(stored.group(), stored.replacedId()));
                lastHeartbeatNanos.put(
                        new MemberKey(stored.group(), stored.profile().id()), elapsedNanos);
            }
            case GroupRecord.MixedMemberJoined joined ->
                outOfSyncNanos.remove(new MemberKey(joined.group(), joined.memberId()));
            case GroupRecord.MixedMemberSynced synced ->
                outOfSyncNanos.remove(new MemberKey(synced.group(), synced.memberId()));
            case GroupRecord.Classic ignored -> {}
            case GroupRecord.MemberAway ignored -> {}
            case GroupRecord.AssignmentMade ignored -> {}
            case GroupRecord.RebalanceRecorded ignored -> {}
            case GroupRecord.GroupClaimed ignored -> {}
            case GroupRecord.RebalanceCompleted ignored -> {}
            case GroupRecord.OffsetsCommitted ignored -> {}
            case GroupRecord.OffsetsPending ignored -> {}
            case GroupRecord.TransactionEnded ignored -> {}
            case GroupRecord.OffsetsRemoved ignored -> {}
            case GroupRecord.GroupRemoved ignored -> {}
            case GroupRecord.MetadataSeen ignored -> {}
        }
    }

    private void trackRevocations(MemberKey key, Member member) {
        if (member.revoking().isEmpty() || member.classic() != null) {
            revocations.remove(key);
            return;
        }
        SortedMap<PartitionKey, Revocation> pending = revocations.computeIfAbsent(key, ignored -> new TreeMap<>());
        pending.keySet().retainAll(member.revoking().keySet());
        member.revoking().forEach((partition, since) -> {
            Revocation known = pending.get(partition);
            if (known == null || known.ownedSince() != since) {
                pending.put(partition, new Revocation(since, elapsedNanos));
            }
        });
    }

    private void remove(MemberKey key) {
        lastHeartbeatNanos.remove(key);
        outOfSyncNanos.remove(key);
        revocations.remove(key);
    }

    /** Returns an expiry request for each timed-out member, on every call until it is removed. */
    List<GroupRequest.Expire> overdue(GroupsState state) {
        List<GroupRequest.Expire> overdue = new ArrayList<>();
        lastHeartbeatNanos.forEach((key, atNanos) -> {
            Member member = member(state, key.group(), key.memberId());
            long heartbeatAgeMs = TimeUnit.NANOSECONDS.toMillis(elapsedNanos - atNanos);
            if (member != null && heartbeatAgeMs >= member.profile().sessionTimeoutMs()) {
                overdue.add(new GroupRequest.Expire(
                        key.group(),
                        key.memberId(),
                        Cause.SESSION_EXPIRED,
                        new TreeMap<>(),
                        "no heartbeat for " + heartbeatAgeMs + " ms, session.timeout.ms is "
                                + member.profile().sessionTimeoutMs()));
            } else if (member != null
                    && member.classic() != null
                    && trackOutOfSyncMs(key, member, state) >= member.profile().rebalanceTimeoutMs()) {
                overdue.add(new GroupRequest.Expire(
                        key.group(),
                        key.memberId(),
                        Cause.REBALANCE_TIMEOUT,
                        new TreeMap<>(),
                        "did not join or sync within " + member.profile().rebalanceTimeoutMs() + " ms"));
            }
        });
        revocations.forEach((key, pending) -> {
            Member member = member(state, key.group(), key.memberId());
            if (member == null) {
                return;
            }
            SortedMap<PartitionKey, Long> late = new TreeMap<>();
            pending.forEach((partition, revocation) -> {
                long waitedMs = TimeUnit.NANOSECONDS.toMillis(elapsedNanos - revocation.requestedNanos());
                if (waitedMs >= member.profile().rebalanceTimeoutMs()) {
                    late.put(partition, revocation.ownedSince());
                }
            });
            if (!late.isEmpty()) {
                overdue.add(new GroupRequest.Expire(
                        key.group(),
                        key.memberId(),
                        Cause.REBALANCE_TIMEOUT,
                        late,
                        "did not revoke " + late.size() + " partitions within "
                                + member.profile().rebalanceTimeoutMs() + " ms"));
            }
        });
        return overdue;
    }

    /** Returns 0 in a classic group, whose members {@link ClassicPhases} times together. */
    private long trackOutOfSyncMs(MemberKey key, Member member, GroupsState state) {
        if (!member.isOutOfSync()
                || Objects.requireNonNull(state.group(key.group())).classic() != null) {
            outOfSyncNanos.remove(key);
            return 0;
        }
        return TimeUnit.NANOSECONDS.toMillis(elapsedNanos - outOfSyncNanos.computeIfAbsent(key, _ -> elapsedNanos));
    }

    /** Returns the milliseconds since each member's last heartbeat, by member id. */
    SortedMap<String, Long> heartbeatAgeMs(String group) {
        SortedMap<String, Long> ages = new TreeMap<>();
        lastHeartbeatNanos.forEach((key, atNanos) -> {
            if (key.group().equals(group)) {
                ages.put(key.memberId(), TimeUnit.NANOSECONDS.toMillis(elapsedNanos - atNanos));
            }
        });
        return ages;
    }

    static @Nullable Member member(GroupsState state, String group, String memberId) {
        Group known = state.groups().getResident(group);
        return known == null ? null : known.member(memberId);
    }
}
