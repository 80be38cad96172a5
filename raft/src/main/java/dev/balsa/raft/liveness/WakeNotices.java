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

    private record Notice(Route route, RaftMessage.Wake wake, boolean blocksRenewal) {}

    private final PeerLiveness liveness;
    private final Map<RaftGroupId, Notice> pending = new LinkedHashMap<>();
    private int blocking;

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
        return removed;
    }

    void resend() {
        if (!pending.isEmpty()) {
            pending.values().stream().limit(MAX_RESENT).forEach(notice -> liveness.send(notice.route(), notice.wake()));
        }
    }

    boolean blocksRenewal() {
        return blocking > 0;
    }
}
