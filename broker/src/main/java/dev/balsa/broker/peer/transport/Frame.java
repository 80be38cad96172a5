package dev.balsa.broker.peer.transport;

import dev.balsa.broker.replication.leadership.Leadership;
import dev.balsa.proto.internal.v1.PeerHello;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.runtime.GroupMessage;
import io.grpc.Status;
import java.util.List;

/** A decoded frame. An AppendEntries includes the entries that follow it. */
sealed interface Frame {
    record Message(GroupMessage message) implements Frame {}

    /** The sender leads a Raft group. */
    record Announcement(RaftGroupId group, Leadership leadership) implements Frame {}

    record KeepAlive() implements Frame {}

    record Hello(PeerHello hello) implements Frame {}

    /** Why the accepting broker closes the connection. */
    record Close(Status status) implements Frame {}

    /**
     * Asks the receiver to pass the rest of the connection on to another broker.
     *
     * @param endpoint the host:port of the target's peer listener
     * @param loop the event loop that owns the connection at its origin, or {@link RaftChannels#CONTROL}
     * @param path the brokers that have passed the connection on so far
     */
    record DetourRequest(String endpoint, int loop, List<Integer> path) implements Frame {}
}
