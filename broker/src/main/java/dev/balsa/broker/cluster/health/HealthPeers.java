package dev.balsa.broker.cluster.health;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** The other brokers, as health checks reach them. Implementations are thread-safe and never block. */
public interface HealthPeers {
    /** Returns the ids of all other brokers whose address is known. */
    List<Integer> ids();

    /** Returns the host:port of a broker's peer listener, or an empty string if it is unknown. */
    String address(int brokerId);

    /** Returns whether the Raft connections to a broker are established. */
    boolean isConnected(int brokerId);

    /** Makes one round trip to a broker; the result says whether it succeeded within the timeout. */
    CompletableFuture<Boolean> ping(int brokerId, Duration timeout);

    /** Runs {@link BrokerInspector#inspect} on a broker; fails with a message that names the cause. */
    CompletableFuture<BrokerReport> report(int brokerId, String topic, Duration timeout);
}
