package dev.balsa.broker.config;

import dev.balsa.common.net.Endpoint;
import dev.balsa.common.net.TcpKeepalive;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * One client listener of this node.
 *
 * @param name in upper case
 * @param address what it binds
 * @param advertised what its clients are told; port 0 stands for the bound port
 * @param origin the option that defines it, with its value, for messages
 * @param options the configuration with the overrides of this listener
 */
public record ListenerConfig(
        String name,
        ListenerProtocol protocol,
        SecurityProtocol securityProtocol,
        Endpoint address,
        Endpoint advertised,
        String origin,
        BrokerConfig options) {
    /** The name of the HTTP listener in {@code listener.name.http.*}. */
    public static final String HTTP = "http";

    /** The name of the peer listener in messages. */
    public static final String PEER = "peer";

    /** Names, for a message, the option that holds the advertised address of a listener. */
    public static String advertisedOption(String name) {
        return switch (name) {
            case PEER -> "advertised.peer.listener";
            case "GRPC" -> "advertised.listener (or advertised.listeners)";
            case "KAFKA" -> "advertised.kafka.listener (or advertised.listeners)";
            default -> name + " in advertised.listeners";
        };
    }

    /**
     * Returns the listeners of the simple options, and then the named ones.
     *
     * @param problems receives the conflicts; the result is valid only if there are none
     */
    public static List<ListenerConfig> all(BrokerConfig config, List<String> problems) {
        return new ListenerResolver(config, problems).resolve();
    }

    /** Returns the listeners of a configuration that has been checked. */
    public static List<ListenerConfig> all(BrokerConfig config) {
        return all(config, new ArrayList<>());
    }

    /** Whether the security protocol was not chosen, but follows from the other options. */
    public boolean hasImpliedSecurity() {
        return name.equals(protocol.name())
                && !options.get(ListenerKeys.SECURITY_PROTOCOLS).containsKey(name);
    }

    public TcpKeepalive keepalive() {
        return ConnectionKeys.keepalive(options);
    }

    /** The time after which an idle connection is closed, or {@link Long#MAX_VALUE} for never. */
    public long maxIdleNanos() {
        long ms = options.get(ConnectionKeys.MAX_IDLE_MS);
        return ms < 0 ? Long.MAX_VALUE : TimeUnit.MILLISECONDS.toNanos(Math.max(1_000, ms));
    }
}
