package dev.balsa.raft.liveness;

import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.message.RaftMessage;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The follower end of a liveness session: the followers of one event loop whose leaders share an event loop.
 * Each ping counts as a heartbeat for all of them.
 */
final class FollowerSession {
    /** @param endpoint identifies the leaders' event loop and process */
    record Key(ReplicaId leader, long endpoint) {}

    final Key key;
    final long id;
    final Map<RaftGroupId, GroupLiveness> members = new LinkedHashMap<>();
    final WakeNotices withdrawals;

    private final PeerLiveness liveness;
    private final FailureDetector detector;
    private boolean isLapsed;
    private boolean isRefused;
    private long refusedTick;

    FollowerSession(PeerLiveness liveness, Key key, int lapseTicks) {
        this.liveness = liveness;
        this.key = key;
        this.id = liveness.nextId();
        this.withdrawals = new WakeNotices(liveness);
        this.detector = new FailureDetector(liveness, lapseTicks);
    }

    /** Also resumes a lapsed session, for the members that have had no permit to leave it. */
    void onLeaderContact() {
        detector.onPing();
        isLapsed = false;
        isRefused = false;
    }

    RaftMessage.SessionState onPing(RaftMessage.Ping ping) {
        withdrawals.resend();
        if (ping.isProbe()) {
            return RaftMessage.SessionState.NOT_RENEWED;
        }
        onLeaderContact();
        for (RaftMessage.CommitNotice notice : ping.commits()) {
            GroupLiveness member = members.get(notice.group());
            if (member != null) {
                member.onCommitNotice(notice);
            }
        }
        // A renewal vouches for every follower that the leaders count on, including those whose departure they have
        // yet to learn of.
        return withdrawals.blocksRenewal() ? RaftMessage.SessionState.NOT_RENEWED : RaftMessage.SessionState.RENEWED;
    }

    /** Resumes no lapsed session: the entries of a dead leader may still be queued. */
    void onTraffic() {
        detector.onTraffic();
    }

    void onConnectionRefused() {
        if (!isRefused) {
            isRefused = true;
            refusedTick = liveness.tick();
            lapse();
        }
    }

    /** The tick at which the liveness session lapses without another ping. */
    long dueTick() {
        return isLapsed ? Long.MAX_VALUE : detector.deadlineTick();
    }

    void onTick() {
        if (detector.hasExpired()) {
            lapse();
        }
    }

    private void lapse() {
        if (!isLapsed) {
            isLapsed = true;
            members.values().forEach(GroupLiveness::requestPermit);
        }
    }

    long heardTick() {
        return detector.pingTick();
    }

    boolean isLapsed() {
        return isLapsed;
    }

    boolean isRefused() {
        return isRefused;
    }

    long refusedTick() {
        return refusedTick;
    }
}
