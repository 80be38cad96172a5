package dev.balsa.broker.coordinator.group.host;

import dev.balsa.broker.coordinator.group.decide.GroupErrors;
import dev.balsa.broker.coordinator.group.decide.GroupRequest;
import dev.balsa.broker.coordinator.group.state.Group;
import dev.balsa.broker.coordinator.group.state.GroupRecord;
import dev.balsa.broker.coordinator.group.state.GroupsState;
import dev.balsa.broker.coordinator.group.state.Member;
import dev.balsa.broker.error.Failure;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** Long-polling heartbeats that wait for an assignment change, at most one per member. Event loop only. */
final class DelayedHeartbeats {
    private record Delayed(CoordinatorRequest request, long deadlineNanos) {}

    private final Map<MemberKey, Delayed> delayed = new LinkedHashMap<>();

    /** Completes the heartbeat, or delays it while the member is up to date. */
    void completeOrDelay(CoordinatorRequest request, GroupRequest.Heartbeat beat, GroupsState state, long nowNanos) {
        MemberKey key = new MemberKey(beat.group(), beat.memberId());
        Delayed older = delayed.remove(key);
        if (older != null) {
            complete(older.request(), key, state);
        }
        Group group = state.group(beat.group());
        Member member = group == null ? null : group.member(beat.memberId());
        if (member == null || member.epoch() != beat.memberEpoch() || request.maxWaitNanos() == 0) {
            complete(request, key, state);
        } else {
            // The client may send no other heartbeat while this one waits, so respond well within its session timeout.
            long limitNanos = TimeUnit.MILLISECONDS.toNanos(member.profile().sessionTimeoutMs()) / 3;

            delayed.put(key, new Delayed(request, nowNanos + Math.min(request.maxWaitNanos(), limitNanos)));
        }
    }

    /** @param state the state after applying the record */
    void onApplied(GroupRecord record, GroupsState state) {
        switch (record) {
            case GroupRecord.PartitionsChanged changed -> wake(changed.group(), changed.memberId(), state);
            case GroupRecord.MemberReplaced replaced -> wake(replaced.group(), replaced.replacedId(), state);
            case GroupRecord.MemberRemoved removed -> wake(removed.group(), removed.memberId(), state);
            case GroupRecord.Classic ignored -> {}
            case GroupRecord.MemberStored ignored -> {}
            case GroupRecord.MemberAway away -> wake(away.group(), away.memberId(), state);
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

    private void wake(String group, String memberId, GroupsState state) {
        MemberKey key = new MemberKey(group, memberId);
        Delayed waiting = delayed.remove(key);
        if (waiting != null && waiting.request().request() instanceof GroupRequest.Heartbeat beat) {
            Group known = state.group(group);
            Member member = known == null ? null : known.member(memberId);
            if (member != null && member.epoch() == beat.memberEpoch() && !member.away()) {
                delayed.put(key, waiting);
            } else {
                complete(waiting.request(), key, state);
            }
        }
    }

    void tick(GroupsState state, long nowNanos) {
        List<Map.Entry<MemberKey, Delayed>> expired = new ArrayList<>();
        delayed.entrySet().forEach(entry -> {
            if (nowNanos - entry.getValue().deadlineNanos() >= 0) {
                expired.add(entry);
            }
        });
        expired.forEach(entry -> {
            delayed.remove(entry.getKey());
            complete(entry.getValue().request(), entry.getKey(), state);
        });
    }

    void failAll(Failure failure) {
        List<Delayed> all = List.copyOf(delayed.values());
        delayed.clear();
        all.forEach(one -> one.request().fail(failure));
    }

    private static void complete(CoordinatorRequest request, MemberKey key, GroupsState state) {
        Group group = state.group(key.group());
        Member member = group == null ? null : group.member(key.memberId());
        if (member == null) {
            request.fail(GroupErrors.unknownMember(group, key.memberId()).failure());
        } else {
            request.complete(member);
        }
    }
}
