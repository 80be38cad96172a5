package dev.balsa.client.admin;

import static dev.balsa.client.config.ClientKeys.count;
import static dev.balsa.client.config.ClientKeys.label;
import static dev.balsa.client.config.ClientKeys.range;
import static dev.balsa.client.config.ClientKeys.requiredList;

import dev.balsa.client.config.ClientKeys;
import dev.balsa.client.config.OptionTable;
import dev.balsa.client.config.SecurityRules;
import dev.balsa.common.config.ConfigKey;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Configuration of {@link BalsaAdmin}. Names and semantics follow Kafka. */
public final class AdminOptions {
    public static final String BOOTSTRAP_SERVERS = "bootstrap.servers";
    public static final String CLIENT_ID = "client.id";
    public static final String REQUEST_TIMEOUT_MS = "request.timeout.ms";
    public static final String DEFAULT_API_TIMEOUT_MS = "default.api.timeout.ms";
    public static final String RETRY_BACKOFF_MS = "retry.backoff.ms";
    public static final String RETRY_BACKOFF_MAX_MS = "retry.backoff.max.ms";

    public static final OptionTable TABLE = new OptionTable(List.of(
                    requiredList(
                            BOOTSTRAP_SERVERS, "comma-separated host:port list of brokers for the initial connection"),
                    ClientKeys.SINGLE_ADDRESS,
                    label(CLIENT_ID, "name of this client in the brokers' logs"),
                    count(REQUEST_TIMEOUT_MS, 30_000, 1, "timeout of a single request, in milliseconds"),
                    count(DEFAULT_API_TIMEOUT_MS, 60_000, 1, "timeout of a call including retries, in milliseconds"),
                    range(RETRY_BACKOFF_MS, 100, 0, Long.MAX_VALUE, "initial retry backoff, in milliseconds"),
                    range(RETRY_BACKOFF_MAX_MS, 1_000, 0, Long.MAX_VALUE, "maximum retry backoff, in milliseconds")))
            .withSecurity();

    private AdminOptions() {}

    /** Selects the admin options from a producer or consumer configuration, to avoid warnings about unknown keys. */
    public static <V> Map<String, V> selectFrom(Map<String, V> options) {
        Map<String, V> shared = new HashMap<>(options);
        List<String> known = TABLE.options().stream().map(ConfigKey::name).toList();
        // An unknown security option stays, so that it is rejected.
        shared.keySet().removeIf(name -> !known.contains(name) && !SecurityRules.isSecurityOption(name));
        return shared;
    }
}
