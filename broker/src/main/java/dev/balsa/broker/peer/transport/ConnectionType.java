package dev.balsa.broker.peer.transport;

import dev.balsa.raft.message.RaftMessage;
import org.jspecify.annotations.Nullable;

/** Separates control from data traffic, so that megabytes of entries never delay a vote or heartbeat. */
enum ConnectionType {
    CONTROL(0),
    DATA(1);

    private final int code;

    ConnectionType(int code) {
        this.code = code;
    }

    int code() {
        return code;
    }

    static @Nullable ConnectionType ofCode(int code) {
        for (ConnectionType kind : values()) {
            if (kind.code == code) {
                return kind;
            }
        }
        return null;
    }

    static ConnectionType of(RaftMessage message) {
        return switch (message) {
            case RaftMessage.AppendEntries append -> DATA;
            case RaftMessage.PreVoteRequest request -> CONTROL;
            case RaftMessage.PreVoteResponse response -> CONTROL;
            case RaftMessage.RequestVote request -> CONTROL;
            case RaftMessage.VoteResponse response -> CONTROL;
            case RaftMessage.AppendAccepted accepted -> CONTROL;
            case RaftMessage.AppendRejected rejected -> CONTROL;
            case RaftMessage.Heartbeat heartbeat -> CONTROL;
            case RaftMessage.HeartbeatResponse response -> CONTROL;
            case RaftMessage.ObserverHello hello -> CONTROL;
            case RaftMessage.TimeoutNow timeoutNow -> CONTROL;
            case RaftMessage.InstallSnapshot install -> DATA;
            case RaftMessage.LeaderHint hint -> CONTROL;
            case RaftMessage.Quiescence quiescence -> CONTROL;
            case RaftMessage.SnapshotProgress progress -> CONTROL;
        };
    }
}
