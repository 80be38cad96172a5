package dev.balsa.broker.metadata;

import dev.balsa.broker.config.ListenerProtocol;
import dev.balsa.broker.config.SecurityProtocol;
import dev.balsa.proto.v1.BrokerListener;

/**
 * A client listener in a broker's registration.
 *
 * @param name in upper case
 * @param endpoint the host:port that its clients are told
 */
public record AdvertisedListener(
        String name, ListenerProtocol protocol, SecurityProtocol securityProtocol, String endpoint) {
    /** @throws IllegalArgumentException if a protocol is unknown */
    static AdvertisedListener of(BrokerListener message) {
        return new AdvertisedListener(
                message.getName(),
                ListenerProtocol.valueOf(message.getProtocol()),
                SecurityProtocol.valueOf(message.getSecurityProtocol()),
                message.getEndpoint());
    }

    public BrokerListener toMessage() {
        return BrokerListener.newBuilder()
                .setName(name)
                .setProtocol(protocol.name())
                .setSecurityProtocol(securityProtocol.name())
                .setEndpoint(endpoint)
                .build();
    }

    /** As in {@code advertised.listeners}. */
    @Override
    public String toString() {
        return name + "://" + endpoint;
    }
}
