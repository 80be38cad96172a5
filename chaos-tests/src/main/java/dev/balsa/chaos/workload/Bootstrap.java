package dev.balsa.chaos.workload;

import dev.balsa.client.config.SecurityOptions;
import dev.balsa.client.consumer.BalsaConsumer;
import dev.balsa.client.producer.BalsaProducer;
import dev.balsa.client.serialization.ByteArrayDeserializer;
import dev.balsa.client.serialization.ByteArraySerializer;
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

    /** Creates a producer whose delivery timeout allows every retry that could succeed while one fault lasts. */
    BalsaProducer<byte[], byte[]> producer(int process, Map<String, String> more) {
        Map<String, String> options = with(more);
        options.putAll(Map.of("delivery.timeout.ms", "10000", "request.timeout.ms", "3000", "max.block.ms", "5000"));
        options.put("client.id", "chaos-" + process);
        return new BalsaProducer<>(options, new ByteArraySerializer(), new ByteArraySerializer());
    }

    BalsaConsumer<byte[], byte[]> consumer(int process, Map<String, String> more) {
        Map<String, String> options = with(more);
        options.put("client.id", "chaos-" + process);
        return new BalsaConsumer<>(options, new ByteArrayDeserializer(), new ByteArrayDeserializer());
    }

    /** Omits the secrets. */
    @Override
    public String toString() {
        return servers;
    }
}
