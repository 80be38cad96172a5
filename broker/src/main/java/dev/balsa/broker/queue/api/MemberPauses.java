package dev.balsa.broker.queue.api;

import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.limit.HeapAccount;
import dev.balsa.broker.limit.Limit;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedMap;

/** The pauses that other brokers have asked for. A member need not have a session here yet. Not thread-safe. */
final class MemberPauses {
    private static final int PAUSE_BYTES = 1_024;

    private record Key(ShareMember member, int brokerId) {}

    private record Lease(MemberPause request, long endNanos) {}

    private final MonotonicClock clock;
    private final HeapAccount account;

    /** The oldest first. A request to resume is kept too, to recognize a delayed pause. */
    private final SequencedMap<Key, Lease> leases = new LinkedHashMap<>();

    /** The number of leases that pause each member. */
    private final Map<ShareMember, Integer> paused = new HashMap<>();

    MemberPauses(MonotonicClock clock, HeapAccount account) {
        this.clock = clock;
        this.account = account;
    }

    /** Returns false if the request is superseded. */
    boolean apply(MemberPause request) throws FailureException {
        removeExpired();
        Key key = new Key(request.member(), request.brokerId());
        Lease previous = leases.get(key);
        if (previous != null) {
            if (previous.request().sequence() >= request.sequence()) {
                return false;
            }
            count(previous.request(), -1);
        } else if (!account.tryAdd(PAUSE_BYTES)) {
            throw Limit.SHARE_SESSIONS
                    .failure(ErrorReason.LIMIT_EXCEEDED, "this broker has no memory to pause a member")
                    .toException();
        }
        leases.putLast(key, new Lease(request, clock.nanos() + MemberPause.LEASE.toNanos()));
        count(request, 1);
        return true;
    }

    boolean isPaused(ShareMember member) {
        removeExpired();
        return paused.containsKey(member);
    }

    boolean isEmpty() {
        removeExpired();
        return leases.isEmpty();
    }

    private void removeExpired() {
        while (!leases.isEmpty()
                && clock.nanos() - leases.firstEntry().getValue().endNanos() >= 0) {
            count(Objects.requireNonNull(leases.pollFirstEntry()).getValue().request(), -1);
            account.add(-PAUSE_BYTES);
        }
    }

    private void count(MemberPause request, int change) {
        if (request.isPaused()) {
            paused.merge(request.member(), change, (count, more) -> count + more == 0 ? null : count + more);
        }
    }
}
