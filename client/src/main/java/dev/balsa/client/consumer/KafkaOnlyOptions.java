package dev.balsa.client.consumer;

import static dev.balsa.client.config.UnsupportedOption.ignored;
import static dev.balsa.client.config.UnsupportedOption.rejected;

import dev.balsa.client.config.UnsupportedOption;
import java.util.List;
import java.util.Set;

/** Kafka consumer options that Balsa does not support. */
final class KafkaOnlyOptions {
    private static final String CONNECTIONS = "connections stay open and are monitored by keepalive pings";
    private static final String METRICS = "use the consumer's metrics() method";
    private static final String ENCODING = "it applies only to a StringDeserializer that is configured by class name";

    static final List<UnsupportedOption> LIST = List.of(
            rejected(
                    "interceptor.classes",
                    Set.of("", "[]"),
                    "interceptors are not supported, and skipping them could change records"),
            rejected(
                    "config.providers",
                    Set.of("", "[]"),
                    "config providers are not supported; values are used literally"),
            ignored("key.deserializer.encoding", ENCODING),
            ignored("value.deserializer.encoding", ENCODING),
            ignored("deserializer.encoding", ENCODING),
            rejected(
                    "metadata.cluster.check.enable",
                    Set.of("true"),
                    "brokers always reject a consumer with a mismatched cluster id"),
            rejected(
                    "exclude.internal.topics", Set.of("true"), "internal topics are never part of a subscription here"),
            new UnsupportedOption("allow.auto.create.topics", Set.of("false"), false, "reading never creates a topic"),
            ignored(
                    "metadata.recovery.rebootstrap.trigger.ms",
                    "bootstrap.servers is retried whenever the known brokers fail"),
            ignored("bootstrap.resolve.timeout.ms", "addresses are resolved once, when the consumer is created"),
            ignored("connections.max.idle.ms", CONNECTIONS),
            ignored("socket.connection.setup.timeout.ms", CONNECTIONS),
            ignored("socket.connection.setup.timeout.max.ms", CONNECTIONS),
            ignored("reconnect.backoff.ms", "retry.backoff.ms also applies to reconnects"),
            ignored("reconnect.backoff.max.ms", "retry.backoff.max.ms also applies to reconnects"),
            ignored("send.buffer.bytes", "the operating system sizes its socket buffers itself"),
            ignored("receive.buffer.bytes", "the operating system sizes its socket buffers itself"),
            ignored("share.", "use QueueConsumer for share groups"),
            ignored("internal.", "it is internal to Kafka"),
            ignored("enable.metrics.push", METRICS),
            ignored("metric.reporters", METRICS),
            ignored("metrics.", METRICS));

    private KafkaOnlyOptions() {}
}
