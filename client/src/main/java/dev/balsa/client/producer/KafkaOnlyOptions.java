package dev.balsa.client.producer;

import static dev.balsa.client.config.UnsupportedOption.ignored;
import static dev.balsa.client.config.UnsupportedOption.rejected;

import dev.balsa.client.config.UnsupportedOption;
import java.util.List;
import java.util.Set;

/** Kafka producer options that Balsa does not support. */
final class KafkaOnlyOptions {
    private static final String CONNECTIONS = "connections stay open and are monitored by keepalive pings";
    private static final String ENCODING = "it applies only to a StringSerializer that is configured by class name";
    private static final String METRICS = "use the producer's metrics() method";
    private static final String RACKS = "placement is not rack-aware";

    static final List<UnsupportedOption> LIST = List.of(
            rejected(
                    "transaction.two.phase.commit.enable",
                    Set.of("false"),
                    "two-phase commit with an external coordinator is not supported"),
            rejected(
                    "interceptor.classes",
                    Set.of("", "[]"),
                    "interceptors are not supported, and skipping them could change records"),
            rejected(
                    "config.providers",
                    Set.of("", "[]"),
                    "config providers are not supported; values are used literally"),
            ignored("key.serializer.encoding", ENCODING),
            ignored("value.serializer.encoding", ENCODING),
            ignored("serializer.encoding", ENCODING),
            rejected(
                    "metadata.cluster.check.enable",
                    Set.of("true"),
                    "brokers always reject a producer with a mismatched cluster id"),
            ignored(
                    "metadata.recovery.rebootstrap.trigger.ms",
                    "bootstrap.servers is retried whenever the known brokers fail"),
            ignored("bootstrap.resolve.timeout.ms", "addresses are resolved once, when the producer is created"),
            ignored("buffer.memory.allocation.strategy", "batches begin small and grow"),
            ignored("connections.max.idle.ms", CONNECTIONS),
            ignored("socket.connection.setup.timeout.ms", CONNECTIONS),
            ignored("socket.connection.setup.timeout.max.ms", CONNECTIONS),
            ignored("send.buffer.bytes", "the operating system sizes its socket buffers itself"),
            ignored("receive.buffer.bytes", "the operating system sizes its socket buffers itself"),
            ignored("client.rack", RACKS),
            ignored("partitioner.rack.aware", RACKS),
            ignored("enable.metrics.push", METRICS),
            ignored("metric.reporters", METRICS),
            ignored("metrics.", METRICS));

    private KafkaOnlyOptions() {}
}
