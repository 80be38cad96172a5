package dev.balsa.broker.peer.transport;

import dev.balsa.common.net.Endpoint;
import java.util.Map;

/**
 * Supplies peer addresses, first from the configuration and later from the metadata. Must be thread-safe and never
 * modify a map it has returned.
 */
@FunctionalInterface
public interface PeerAddresses {
    /** Broker id to address; this broker's own entry is ignored. */
    Map<Integer, Endpoint> current();
}
