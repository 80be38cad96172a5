package dev.balsa.broker.peer.transport;

import dev.balsa.common.net.Endpoint;

/** Provides the threads and the outbound sockets of Raft connections. The caller handles all reconnects. */
public interface RaftChannels extends AutoCloseable {
    /** Stands for the thread of the control connections, where the number of an event loop is expected. */
    int CONTROL = -1;

    /** The number of Raft event loops. */
    int loops();

    /** @param loop below {@link #loops}, or {@link #CONTROL} */
    PeerThread thread(int loop);

    /** Starts to connect. Call it on the loop's thread, which reports the outcome in a later task. */
    PeerSocket open(Endpoint address, int loop);

    /** Stops the threads. Call it after closing the Raft host and the transport. */
    @Override
    void close();
}
