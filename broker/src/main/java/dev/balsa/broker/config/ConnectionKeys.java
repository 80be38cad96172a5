package dev.balsa.broker.config;

import dev.balsa.common.config.ConfigKey;
import dev.balsa.common.config.ConfigType;
import dev.balsa.common.net.TcpKeepalive;

/** Defines the broker options for idle and dead client connections. Each can also be set for one listener. */
public final class ConnectionKeys {
    public static final ConfigKey<Long> MAX_IDLE_MS = new ConfigKey<>(
            "connections.max.idle.ms",
            ConfigType.atLeast(-1),
            "600000",
            "Time without a request or a transfer after which a Kafka or gRPC connection is closed, at least a second;"
                    + " -1 for never. Keep it below the idle timeout of a proxy that ignores TCP keepalive.");

    static final ConfigKey<Integer> KEEPALIVE_TIME_MS = new ConfigKey<>(
            "socket.keepalive.time.ms",
            ConfigType.number(1_000, 32_767_000),
            Integer.toString(TcpKeepalive.DEFAULT.idleSeconds() * 1_000),
            "Silence after which the broker sends a TCP keepalive probe to a client, in whole seconds. Keep it below"
                    + " the time after which a firewall or NAT gateway forgets a connection.");

    static final ConfigKey<Integer> KEEPALIVE_INTERVAL_MS = new ConfigKey<>(
            "socket.keepalive.interval.ms",
            KEEPALIVE_TIME_MS.type(),
            Integer.toString(TcpKeepalive.DEFAULT.intervalSeconds() * 1_000),
            "Time between TCP keepalive probes that get no response, in whole seconds.");

    static final ConfigKey<Integer> KEEPALIVE_PROBES = new ConfigKey<>(
            "socket.keepalive.probes",
            ConfigType.number(1, 127),
            Integer.toString(TcpKeepalive.DEFAULT.probes()),
            "Number of TCP keepalive probes without a response after which a client's connection is closed.");

    private ConnectionKeys() {}

    /** @param options with the overrides of a listener */
    public static TcpKeepalive keepalive(BrokerConfig options) {
        return new TcpKeepalive(
                options.get(KEEPALIVE_TIME_MS) / 1_000,
                options.get(KEEPALIVE_INTERVAL_MS) / 1_000,
                options.get(KEEPALIVE_PROBES));
    }
}
