package dev.balsa.client.consumer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.balsa.client.TopicPartition;
import dev.balsa.client.fake.FakeCluster;
import java.lang.reflect.Field;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Compares the public types with Kafka's, so that programs port by changing imports. */
class KafkaApiTest {
    private static Set<String> methods(Class<?> type) {
        return Arrays.stream(type.getMethods())
                .map(method -> method.getReturnType().getSimpleName() + " " + method.getName()
                        + Arrays.stream(method.getParameterTypes())
                                .map(Class::getSimpleName)
                                .toList())
                .collect(Collectors.toCollection(TreeSet::new));
    }

    @Test
    void reportsTheSameErrorAsKafkaWhenSeveralApply() {
        try (FakeCluster empty = ConsumerFixture.cluster(1, 1);
                BalsaConsumer<String, String> idle = ConsumerFixture.consumer(empty, Map.of())) {
            assertThrows(IllegalArgumentException.class, () -> idle.poll(Duration.ofMillis(-1)));
            assertThrows(IllegalArgumentException.class, () -> idle.seek(ConsumerFixture.P0, -1));
            assertThrows(InvalidGroupIdException.class, () -> idle.subscribe(new SubscriptionPattern("")));
        }
    }

    @Test
    void typesHaveKafkasMethodsExceptForTelemetryAndShareGroups() throws ClassNotFoundException {
        Set<String> missing = new TreeSet<>();
        for (Class<?> ours : List.of(
                Consumer.class,
                ConsumerRecord.class,
                ConsumerRecords.class,
                ConsumerRebalanceListener.class,
                ConsumerGroupMetadata.class,
                CloseOptions.class,
                OffsetAndMetadata.class,
                OffsetAndTimestamp.class,
                OffsetCommitCallback.class,
                SubscriptionPattern.class)) {
            Set<String> theirs = methods(Class.forName("org.apache.kafka.clients.consumer." + ours.getSimpleName()));
            theirs.removeAll(methods(ours));
            missing.addAll(theirs);
        }
        assertEquals(
                Set.of(
                        "Optional deliveryCount[]",
                        "Uuid clientInstanceId[Duration]",
                        "void registerMetricForSubscription[KafkaMetric]",
                        "void unregisterMetricFromSubscription[KafkaMetric]"),
                missing);
    }

    @Test
    void configConstantsEqualKafkas() throws ReflectiveOperationException {
        for (Field theirs : org.apache.kafka.clients.consumer.ConsumerConfig.class.getFields()) {
            String name = theirs.getName();
            if (name.endsWith("_CONFIG") && !name.startsWith("SHARE_")) {
                assertEquals(
                        theirs.get(null), ConsumerConfig.class.getField(name).get(null));
            }
        }
    }

    @Test
    @SuppressWarnings("NullAway") // Passes null on purpose.
    void nullArgumentsAreIllegal() {
        try (FakeCluster cluster = ConsumerFixture.cluster(1, 1);
                Consumer<String, String> consumer = ConsumerFixture.consumer(cluster, Map.of("group.id", "g"))) {
            for (Runnable call : List.<Runnable>of(
                    () -> consumer.subscribe((List<String>) null),
                    () -> consumer.subscribe(Arrays.asList("a", null)),
                    () -> consumer.subscribe(List.of("a"), null),
                    () -> consumer.subscribe((Pattern) null),
                    () -> consumer.subscribe(new SubscriptionPattern("")),
                    () -> consumer.assign(null),
                    () -> consumer.assign(List.of(new TopicPartition(null, 0))),
                    () -> consumer.seekToEnd(null))) {
                assertThrows(IllegalArgumentException.class, call::run);
            }
        }
    }
}
