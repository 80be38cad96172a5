package dev.balsa.broker.peer.transport;

import dev.balsa.proto.internal.v1.GroupMessage;
import dev.balsa.proto.internal.v1.Quiesce;
import dev.balsa.proto.internal.v1.QuiesceResponse;
import dev.balsa.proto.internal.v1.SessionPing;
import dev.balsa.proto.internal.v1.SessionPong;
import dev.balsa.proto.internal.v1.Wake;
import dev.balsa.proto.internal.v1.WakeAck;
import dev.balsa.raft.log.DiskState;
import dev.balsa.raft.message.RaftMessage;
import dev.balsa.raft.message.RaftMessage.SessionState;

/** Converts the messages of quiescent Raft groups and liveness sessions to and from protobuf. */
final class QuiescenceMapper {
    private QuiescenceMapper() {}

    static void set(GroupMessage.Builder wire, RaftMessage.Quiescence message) {
        switch (message) {
            case RaftMessage.Quiesce quiesce ->
                wire.setQuiesce(Quiesce.newBuilder()
                        .setTerm(quiesce.term())
                        .setRound(quiesce.round())
                        .setCommitIndex(quiesce.commitIndex())
                        .setEndpoint(quiesce.endpoint())
                        .setHasWaitingClients(quiesce.hasWaitingClients()));
            case RaftMessage.QuiesceResponse response ->
                wire.setQuiesceResponse(QuiesceResponse.newBuilder()
                        .setTerm(response.term())
                        .setRound(response.round())
                        .setSession(response.session())
                        .setDiskState(response.disk().code()));
            case RaftMessage.Wake wake ->
                wire.setWake(Wake.newBuilder().setTerm(wake.term()).setId(wake.id()));
            case RaftMessage.WakeAck ack -> wire.setWakeAck(WakeAck.newBuilder().setId(ack.id()));
            case RaftMessage.Ping ping ->
                wire.setPing(SessionPing.newBuilder()
                        .setSession(ping.session())
                        .setTick(ping.tick())
                        .setProbe(ping.isProbe()));
            case RaftMessage.Pong pong ->
                wire.setPong(SessionPong.newBuilder()
                        .setSession(pong.session())
                        .setTick(pong.tick())
                        .setKnown(pong.state() != SessionState.UNKNOWN)
                        .setRenewed(pong.state() == SessionState.RENEWED));
        }
    }

    static RaftMessage message(Quiesce wire) {
        return new RaftMessage.Quiesce(
                wire.getTerm(),
                wire.getRound(),
                wire.getCommitIndex(),
                wire.getEndpoint(),
                wire.getHasWaitingClients());
    }

    static RaftMessage message(QuiesceResponse wire) {
        return new RaftMessage.QuiesceResponse(
                wire.getTerm(), wire.getRound(), wire.getSession(), DiskState.ofCode(wire.getDiskState()));
    }

    static RaftMessage message(Wake wire) {
        return new RaftMessage.Wake(wire.getTerm(), wire.getId());
    }

    static RaftMessage message(WakeAck wire) {
        return new RaftMessage.WakeAck(wire.getId());
    }

    static RaftMessage message(SessionPing wire) {
        return new RaftMessage.Ping(wire.getSession(), wire.getTick(), wire.getProbe());
    }

    static RaftMessage message(SessionPong wire) {
        SessionState known = wire.getRenewed() ? SessionState.RENEWED : SessionState.NOT_RENEWED;
        return new RaftMessage.Pong(wire.getSession(), wire.getTick(), wire.getKnown() ? known : SessionState.UNKNOWN);
    }
}
