package dev.balsa.raft.liveness;

import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.message.RaftMessage;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The {@link RaftMessage.Wake} messages that one peer has not acknowledged, at most one per group. */
final class WakeNotices {
    /** Paces the wake-ups that a backlog causes at the peer. */
    private static final int MAX_RESENT = 256;

    private static final int MIN_BACKOFF_TICKS = 2;
    private static final int MAX_BACKOFF_TICKS = 20;

    private record Notice(Route route, RaftMessage.Wake wake, boolean blocksRenewal) {}

    private final PeerLiveness liveness;
    private final Map<RaftGroupId, Notice> pending = new LinkedHashMap<>();
    private int blocking;

    /** The last notice of the latest repetition, while it is pending. */
    private @Nullable Notice lastResent;

    private long resentTick;
    private int backoffTicks;

    WakeNotices(PeerLiveness liveness) {
        this.liveness = liveness;
    }

    void add(Route route, int term, long round, boolean blocksRenewal, boolean sendNow) {
        Notice replaced = remove(route.group());
        boolean blocks = blocksRenewal || (replaced != null && replaced.blocksRenewal());
        Notice notice = new Notice(route, new RaftMessage.Wake(term, round, liveness.nextId()), blocks);
        pending.put(route.group(), notice);
        blocking += blocks ? 1 : 0;
        if (sendNow) {
            liveness.send(route, notice.wake());
        }
    }

    /** Makes the group's pending notice, if any, block renewals. */
    void escalate(RaftGroupId group) {
        Notice notice = pending.get(group);
        if (notice != null) {
            add(notice.route(), notice.wake().term(), notice.wake().round(), true, false);
        }
    }

    /** The id tells a delayed acknowledgement of an earlier notice from that of the current one. */
    void onAcknowledged(RaftGroupId group, long id) {
        Notice notice = pending.get(group);
        if (notice != null && notice.wake().id() == id) {
            remove(group);
        }
    }

    private @Nullable Notice remove(RaftGroupId group) {
        Notice removed = pending.remove(group);
        blocking -= removed != null && removed.blocksRenewal() ? 1 : 0;
        if (removed != null && removed.equals(lastResent)) {
            lastResent = null;
        }
        return removed;
    }

    /**
     * Repeats the oldest notices, but backs off while the previous repetition is unacknowledged. A peer that is short
     * of CPU time would otherwise get more of them the further it falls behind.
     */
    void resend() {
        if (pending.isEmpty() || (lastResent != null && liveness.tick() - resentTick < backoffTicks)) {
            return;
        }
        backoffTicks = lastResent == null ? MIN_BACKOFF_TICKS : Math.min(2 * backoffTicks, MAX_BACKOFF_TICKS);
        resentTick = liveness.tick();
        for (Notice notice : pending.values().stream().limit(MAX_RESENT).toList()) {
            liveness.send(notice.route(), notice.wake());
            lastResent = notice;
        }
    }

    boolean blocksRenewal() {
        return blocking > 0;
    }
}
