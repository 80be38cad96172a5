package dev.balsa.broker.server;

import dev.balsa.broker.bootstrap.Prober;
import dev.balsa.broker.config.ControllerVoter;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.peer.transport.PeerAddresses;
import dev.balsa.common.net.Endpoint;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Resolves peer addresses. In increasing precedence: the stored initial controllers, broker registrations, the
 * configuration, and the address at which a probe reached the broker. Nodes that have left the cluster are omitted,
 * even if the configuration still names them. Thread-safe.
 */
final class ClusterAddresses implements PeerAddresses {
    private record Resolved(MetadataImage image, Map<Integer, String> reached, Map<Integer, Endpoint> addresses) {}

    private final List<ControllerVoter> controllers;
    private final MetadataSource metadata;
    private final Map<Integer, Endpoint> configured;
    private final Prober prober;
    private volatile @Nullable Resolved resolved;

    ClusterAddresses(
            List<ControllerVoter> controllers,
            MetadataSource metadata,
            Map<Integer, Endpoint> configured,
            Prober prober) {
        this.prober = prober;
        this.controllers = controllers;
        this.metadata = metadata;
        this.configured = configured;
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // Comparing images would visit every partition.
    public Map<Integer, Endpoint> current() {
        MetadataImage image = metadata.image();
        Map<Integer, String> reached = prober.reached();
        Resolved last = resolved;
        if (last == null || last.image() != image || !last.reached().equals(reached)) {
            Map<Integer, Endpoint> addresses = listed();
            reached.forEach((id, endpoint) -> put(addresses, id, Endpoint.parse(endpoint)));
            last = new Resolved(image, reached, Collections.unmodifiableMap(addresses));
            resolved = last;
        }
        return last.addresses();
    }

    /** Like {@link #current}, but without the addresses that only probes have found. */
    Map<Integer, Endpoint> listed() {
        Map<Integer, Endpoint> addresses = new TreeMap<>();
        for (ControllerVoter controller : controllers) {
            put(addresses, controller.brokerId(), controller.endpoint());
        }
        MetadataImage image = metadata.image();
        image.brokers().forEach((id, broker) -> put(addresses, id, Endpoint.parse(broker.peerEndpoint())));
        configured.forEach((id, endpoint) -> put(addresses, id, endpoint));
        addresses.keySet().removeIf(id -> hasLeft(image, id));
        return addresses;
    }

    /** host:port, empty when unknown or when another node listens there. */
    String endpoint(int brokerId) {
        Endpoint address = current().get(brokerId);
        return address == null || prober.isMisdirected(brokerId) ? "" : address.toString();
    }

    /** An initial controller that never registered cannot be decommissioned, only removed from the controllers. */
    private boolean hasLeft(MetadataImage image, int id) {
        List<Integer> intended = image.membership().controllers();
        return image.isDecommissioned(id)
                || (image.broker(id) == null
                        && !intended.isEmpty()
                        && !intended.contains(id)
                        && controllers.stream().anyMatch(initial -> initial.brokerId() == id));
    }

    private static void put(Map<Integer, Endpoint> addresses, int id, Endpoint endpoint) {
        if (endpoint.port() != 0) {
            addresses.put(id, endpoint);
        }
    }
}
