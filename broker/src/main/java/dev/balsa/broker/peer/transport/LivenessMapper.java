package dev.balsa.broker.peer.transport;

import dev.balsa.proto.internal.v1.GroupMessage;
import dev.balsa.proto.internal.v1.JoinSession;
import dev.balsa.proto.internal.v1.JoinSessionResponse;
import dev.balsa.proto.internal.v1.SessionPing;
import dev.balsa.proto.internal.v1.SessionPong;
import dev.balsa.proto.internal.v1.Wake;
import dev.balsa.proto.internal.v1.WakeAck;
import dev.balsa.raft.log.DiskState;
import dev.balsa.raft.message.RaftMessage;
import dev.balsa.raft.message.RaftMessage.SessionState;
import java.util.ArrayList;
import java.util.List;

/** Converts the messages of liveness sessions to and from protobuf. */
final class LivenessMapper {
    private static final int COMMIT_FIELDS = 5;

    /** A varint takes up to ten bytes. */
    static final int MAX_COMMIT_BYTES = 10 * COMMIT_FIELDS;

    private LivenessMapper() {}

    static void set(GroupMessage.Builder wire, RaftMessage.Liveness message) {
        switch (message) {
            case RaftMessage.JoinSession join ->
                wire.setJoinSession(JoinSession.newBuilder()
                        .setTerm(join.term())
                        .setRound(join.heartbeat().round())
                        .setCommitIndex(join.heartbeat().commitIndex())
                        .setEndpoint(join.endpoint()));
            case RaftMessage.JoinSessionResponse(RaftMessage.HeartbeatResponse response, long session) ->
                wire.setJoinSessionResponse(JoinSessionResponse.newBuilder()
                        .setTerm(response.term())
                        .setRound(response.round())
                        .setSession(session)
                        .setDurableIndex(response.durableIndex())
                        .setHasReaders(response.hasReaders())
                        .setDiskState(response.disk().code()));
            case RaftMessage.Wake wake ->
                wire.setWake(Wake.newBuilder()
                        .setTerm(wake.term())
                        .setRound(wake.round())
                        .setId(wake.id()));
            case RaftMessage.WakeAck ack -> wire.setWakeAck(WakeAck.newBuilder().setId(ack.id()));
            case RaftMessage.Ping ping -> wire.setPing(wire(ping));
            case RaftMessage.Pong pong ->
                wire.setPong(SessionPong.newBuilder()
                        .setSession(pong.session())
                        .setTick(pong.tick())
                        .setKnown(pong.state() != SessionState.UNKNOWN)
                        .setRenewed(pong.state() == SessionState.RENEWED));
        }
    }

    private static SessionPing.Builder wire(RaftMessage.Ping ping) {
        SessionPing.Builder wire = SessionPing.newBuilder()
                .setSession(ping.session())
                .setTick(ping.tick())
                .setProbe(ping.isProbe());
        for (RaftMessage.CommitNotice notice : ping.commits()) {
            wire.addCommits(notice.group().value())
                    .addCommits(notice.term())
                    .addCommits(notice.commitIndex())
                    .addCommits(notice.matchIndex())
                    .addCommits(notice.hasWaitingClients() ? 1 : 0);
        }
        return wire;
    }

    static RaftMessage message(JoinSession wire) {
        return new RaftMessage.JoinSession(
                new RaftMessage.Heartbeat(wire.getTerm(), wire.getRound(), wire.getCommitIndex()), wire.getEndpoint());
    }

    static RaftMessage message(JoinSessionResponse wire) {
        var response = new RaftMessage.HeartbeatResponse(
                wire.getTerm(),
                wire.getRound(),
                wire.getDurableIndex(),
                DiskState.ofCode(wire.getDiskState()),
                wire.getHasReaders());
        return new RaftMessage.JoinSessionResponse(response, wire.getSession());
    }

    static RaftMessage message(Wake wire) {
        return new RaftMessage.Wake(wire.getTerm(), wire.getRound(), wire.getId());
    }

    static RaftMessage message(WakeAck wire) {
        return new RaftMessage.WakeAck(wire.getId());
    }

    static RaftMessage message(SessionPing wire) throws MalformedFrameException {
        if (wire.getCommitsCount() % COMMIT_FIELDS != 0) {
            throw new MalformedFrameException(wire.getCommitsCount() + " is an invalid length for a ping's commits");
        }
        List<RaftMessage.CommitNotice> commits = new ArrayList<>(wire.getCommitsCount() / COMMIT_FIELDS);
        for (int i = 0; i < wire.getCommitsCount(); i += COMMIT_FIELDS) {
            commits.add(new RaftMessage.CommitNotice(
                    HeartbeatMapper.group(wire.getCommits(i)),
                    HeartbeatMapper.toInt(wire.getCommits(i + 1)),
                    wire.getCommits(i + 2),
                    wire.getCommits(i + 3),
                    wire.getCommits(i + 4) != 0));
        }
        return new RaftMessage.Ping(wire.getSession(), wire.getTick(), wire.getProbe(), commits);
    }

    static RaftMessage message(SessionPong wire) {
        SessionState known = wire.getRenewed() ? SessionState.RENEWED : SessionState.NOT_RENEWED;
        return new RaftMessage.Pong(wire.getSession(), wire.getTick(), wire.getKnown() ? known : SessionState.UNKNOWN);
    }
}
