package dev.balsa.chaos.workload;

import dev.balsa.client.config.SecurityOptions;
import dev.balsa.common.config.ConfigKey;
import java.util.HashMap;
import java.util.Map;

/**
 * The address of a cluster, and the options that a client needs to be admitted.
 *
 * @param servers the brokers, as {@code host:port,...}
 * @param security client options, of which only the {@link SecurityOptions} are kept
 */
public record Bootstrap(String servers, Map<String, String> security) {
    public Bootstrap {
        Map<String, String> kept = new HashMap<>(security);
        kept.keySet()
                .retainAll(SecurityOptions.KEYS.stream().map(ConfigKey::name).toList());
        security = Map.copyOf(kept);
    }

    /** Completes the configuration of a client. */
    Map<String, String> with(Map<String, String> options) {
        Map<String, String> all = new HashMap<>(security);
        all.put("bootstrap.servers", servers);
        all.putAll(options);
        return all;
    }

    /** Omits the secrets. */
    @Override
    public String toString() {
        return servers;
    }
}
