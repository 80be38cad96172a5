package dev.balsa.cli.doctor;

import dev.balsa.broker.config.ListenerConfig;
import dev.balsa.broker.config.ListenerProtocol;
import dev.balsa.broker.http.listener.ListenerView;
import dev.balsa.common.net.Endpoint;
import java.util.Collections;
import org.jspecify.annotations.Nullable;

/**
 * An address to check. It words the remedies, which for a bootstrap address concern the client first, and for an
 * advertised one the broker.
 *
 * @param address host:port; empty if the broker lacks the listener
 * @param source null for a bootstrap address
 */
record Target(String address, @Nullable Source source) {

    /** @param bootstrap the response that has advertised the address */
    record Source(int brokerId, ListenerProtocol protocol, ListenerView bootstrap) {}

    String broker() {
        return source == null ? "the broker" : "broker " + source.brokerId();
    }

    /** Names the option that holds the address. */
    String option() {
        if (source == null) {
            return "--bootstrap";
        }
        String listener = source.bootstrap().listener();
        return (listener.isEmpty()
                        ? "advertised.listeners (or advertised.kafka.listener)"
                        : ListenerConfig.advertisedOption(listener))
                + " on " + broker();
    }

    String unreachableRemedy() {
        if (source != null && source.bootstrap().down().contains(source.brokerId())) {
            return "start " + broker() + ", which the cluster also considers down";
        }
        return "set " + option() + " to an address that this machine can reach"
                + (source != null && Endpoint.parse(address).isLoopback()
                        ? ", or forward the port: a loopback address leads to this machine itself"
                        : "; if it is right, check that " + broker()
                                + " runs and binds that interface, and the firewall");
    }

    /** @param clientRemedy applies unless the same client options have worked for the bootstrap address */
    String securityRemedy(String clientRemedy, String brokerOptions) {
        return source == null
                ? clientRemedy
                : "set " + brokerOptions + " on " + broker() + " as on broker "
                        + source.bootstrap().brokerId() + ", or correct the port of " + option();
    }

    /** Whether several brokers advertise this address, as behind a load balancer for gRPC. */
    boolean isShared() {
        return source != null
                && Collections.frequency(source.bootstrap().addresses().values(), address) > 1;
    }
}
