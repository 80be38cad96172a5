package dev.balsa.broker.server;

import dev.balsa.broker.cluster.health.AddressHealth;
import dev.balsa.broker.cluster.health.CertificateHealth;
import dev.balsa.broker.cluster.health.DeploymentMetrics;
import dev.balsa.broker.cluster.health.LoginHealth;
import dev.balsa.broker.cluster.health.PeerTrustHealth;
import dev.balsa.broker.cluster.health.RackHealth;
import dev.balsa.broker.config.ListenerConfig;
import dev.balsa.broker.config.ListenerProtocol;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.security.BrokerSecurity;
import dev.balsa.common.net.Endpoint;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Wires the health checks and the metric of racks, addresses and certificates. */
final class DeploymentChecks {

    private DeploymentChecks() {}

    static void register(
            BrokerContext context, BrokerSecurity security, MetadataSource metadata, ClusterAddresses peers) {
        Map<String, Endpoint> bound = new TreeMap<>();
        context.settings().listeners().forEach(listener -> bound.put(listener.name(), listener.address()));
        context.settings().httpListener().ifPresent(address -> bound.put(ListenerConfig.HTTP, address));
        bound.put(ListenerConfig.PEER, context.settings().peerListener());

        var racks = new RackHealth(context.initialControllerIds());
        var addresses = new AddressHealth(metadata, bound);
        var certificates = new CertificateHealth(
                security::tlsStatus,
                security::reloadSoon,
                metadata,
                context.dependencies().wallClock());
        Monitors monitors = context.monitors();
        monitors.healthChecks.addAll(
                List.of(racks, addresses, certificates, new PeerTrustHealth(security.peerTls(), peers)));
        Set<String> kafkaListeners = context.settings().listeners(ListenerProtocol.KAFKA).stream()
                .map(ListenerConfig::name)
                .collect(Collectors.toSet());
        monitors.healthChecks.add(new LoginHealth(
                security::loginFaults,
                context.settings().security(),
                kafkaListeners,
                () -> metadata.image().security()));
        monitors.limits.add(security.logins());
        monitors.metrics.add(new DeploymentMetrics(context.brokerId(), racks, addresses, certificates));
    }
}
