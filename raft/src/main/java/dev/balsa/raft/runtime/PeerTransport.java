package dev.balsa.raft.runtime;

import java.util.List;

/**
 * Sends messages to other brokers without blocking. Undeliverable messages are dropped and reported to the {@link
 * PeerListener}.
 */
public interface PeerTransport extends AutoCloseable {
    /** Sends one iteration's messages to a broker. Order is preserved per connection. */
    void send(int brokerId, List<GroupMessage> messages);

    @Override
    void close();
}
