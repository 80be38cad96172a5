package dev.balsa.client.queue;

import dev.balsa.client.config.ClientKeys;
import dev.balsa.client.config.OptionTable;
import dev.balsa.common.config.ConfigKey;
import java.util.List;

/** Configuration of {@link QueueConsumer}. Locks, retries, order and dead letters are options of the group. */
public final class QueueConsumerConfig {
    public static final String BOOTSTRAP_SERVERS_CONFIG = "bootstrap.servers";
    public static final String GROUP_ID_CONFIG = "group.id";
    public static final String CLIENT_ID_CONFIG = "client.id";
    public static final String AUTO_OFFSET_RESET_CONFIG = "auto.offset.reset";
    public static final String REQUEST_TIMEOUT_MS_CONFIG = "request.timeout.ms";
    public static final String DEFAULT_API_TIMEOUT_MS_CONFIG = "default.api.timeout.ms";

    public static final OptionTable TABLE = new OptionTable(List.of(
                    ClientKeys.requiredList(
                            BOOTSTRAP_SERVERS_CONFIG,
                            "comma-separated host:port list of brokers for the initial connection"),
                    ClientKeys.SINGLE_ADDRESS,
                    new ConfigKey<>(GROUP_ID_CONFIG, ClientKeys.NON_EMPTY, null, true, "name of the share group"),
                    ClientKeys.label(CLIENT_ID_CONFIG, "name of this client in the brokers' logs and quotas"),
                    ClientKeys.choice(
                            AUTO_OFFSET_RESET_CONFIG,
                            "group",
                            List.of("group", "earliest", "latest"),
                            "where the queue starts if this client creates it; group follows share.auto.offset.reset"),
                    ClientKeys.count(
                            REQUEST_TIMEOUT_MS_CONFIG, 10_000, 1, "timeout of a single request, in milliseconds"),
                    ClientKeys.count(
                            DEFAULT_API_TIMEOUT_MS_CONFIG,
                            60_000,
                            1,
                            "timeout of a call including retries, in milliseconds")))
            .withSecurity();

    private QueueConsumerConfig() {}
}
