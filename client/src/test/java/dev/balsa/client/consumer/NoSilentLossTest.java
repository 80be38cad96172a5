package dev.balsa.client.consumer;

import static dev.balsa.client.consumer.ConsumerFixture.LONG;
import static dev.balsa.client.consumer.ConsumerFixture.P0;
import static dev.balsa.client.consumer.ConsumerFixture.P1;
import static dev.balsa.client.consumer.ConsumerFixture.SHORT;
import static dev.balsa.client.consumer.ConsumerFixture.TOPIC;
import static dev.balsa.client.consumer.ConsumerFixture.numbers;
import static dev.balsa.client.consumer.ConsumerFixture.read;
import static dev.balsa.client.consumer.ConsumerFixture.values;
import static dev.balsa.client.consumer.ConsumerFixture.write;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.client.BalsaException;
import dev.balsa.client.InvalidTopicException;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.fake.FakeCluster;
import dev.balsa.client.net.ClientClock;
import dev.balsa.client.serialization.Deserializer;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Situations in which a consumer could skip records, lose a commit or stay silent. */
class NoSilentLossTest {
    private static final Duration FOREVER = ChronoUnit.FOREVER.getDuration();

    private final FakeCluster cluster = ConsumerFixture.cluster(1, 1);
    private final List<BalsaConsumer<String, String>> consumers = new ArrayList<>();

    @AfterEach
    void stop() {
        try (cluster) {
            consumers.forEach(consumer -> consumer.close(LONG));
        }
    }

    /** Creates a consumer from options of the form name=value. */
    private BalsaConsumer<String, String> consumer(String... options) {
        Map<String, String> all = new HashMap<>(Map.of("heartbeat.interval.ms", "100"));
        for (String option : options) {
            all.put(option.substring(0, option.indexOf('=')), option.substring(option.indexOf('=') + 1));
        }
        consumers.add(ConsumerFixture.consumer(cluster, all));
        return consumers.get(consumers.size() - 1);
    }

    private BalsaConsumer<String, String> member() {
        return consumer("group.id=g", "enable.auto.commit=false");
    }

    private static ConsumerRebalanceListener listener(Runnable assigned, Runnable revoked) {
        return new ConsumerRebalanceListener() {
            @Override
            public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
                assigned.run();
            }

            @Override
            public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
                revoked.run();
            }
        };
    }

    private static void pollUntil(Consumer<String, String> consumer, Callable<Boolean> condition) {
        Awaitility.await()
                .atMost(LONG)
                .pollDelay(Duration.ZERO)
                .pollInSameThread()
                .until(() -> {
                    assertEquals(0, consumer.poll(SHORT).count());
                    return condition.call();
                });
    }

    @Test
    void timeoutsOfAnyLengthWork() {
        write(cluster, P0, 0, 1);
        BalsaConsumer<String, String> consumer =
                consumer("group.id=g", "auto.offset.reset=by_duration:PT" + Long.MAX_VALUE + "S");
        consumer.subscribe(List.of(TOPIC));
        assertEquals(3, consumer.poll(FOREVER).count());
        assertEquals(Map.of(P0, 3L), consumer.endOffsets(List.of(P0), FOREVER));
        consumer.commitSync(Map.of(P0, new OffsetAndMetadata(1)), Duration.ofMillis(Long.MAX_VALUE));
        assertEquals(Map.of(P0, new OffsetAndMetadata(1)), consumer.committed(Set.of(P0), FOREVER));
        assertThrows(IllegalArgumentException.class, () -> consumer.poll(FOREVER.negated()));
        consumer.close(FOREVER);
        assertEquals(Map.of(P0, 3L), cluster.group().committed());
        assertEquals(0, cluster.group().memberCount());
    }

    @ParameterizedTest
    @ValueSource(strings = {"auto.offset.reset=earliest", "auto.offset.reset=latest", "group.id=g"})
    void recreatedTopicIsReadFromItsStart(String option) {
        write(cluster, P0, 0, 1);
        BalsaConsumer<String, String> consumer = consumer(option);
        consumer.assign(List.of(P0));
        consumer.seek(P0, 0);
        read(consumer, 3);
        synchronized (cluster) {
            cluster.recreateTopic(TOPIC, 1);
            write(cluster, P0, 100, 2);
        }
        assertEquals(numbers(100, 6), values(read(consumer, 6)));
    }

    @Test
    void recreatedTopicIsReportedWithoutAResetPolicy() {
        write(cluster, P0, 0, 1);
        BalsaConsumer<String, String> consumer = consumer("auto.offset.reset=none");
        consumer.assign(List.of(P0));
        consumer.seek(P0, 0);
        read(consumer, 3);
        synchronized (cluster) {
            cluster.recreateTopic(TOPIC, 1);
            write(cluster, P0, 100, 2);
        }
        assertEquals(
                Set.of(P0),
                assertThrows(OffsetOutOfRangeException.class, () -> consumer.poll(LONG))
                        .partitions());
        consumer.seek(P0, 1);
        assertEquals(numbers(101, 5), values(read(consumer, 5)));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void replacedClusterIsReported(boolean subscribes) {
        write(cluster, P0, 0, 1);
        BalsaConsumer<String, String> consumer = member();
        if (subscribes) {
            consumer.subscribe(List.of(TOPIC));
        } else {
            consumer.assign(List.of(P0));
        }
        read(consumer, 3);
        cluster.replaceCluster(TOPIC, 1);
        write(cluster, P0, 100, 2);
        assertEquals(
                "WRONG_CLUSTER",
                assertThrows(BalsaException.class, () -> consumer.poll(LONG)).reason());
        assertEquals(
                "WRONG_CLUSTER",
                assertThrows(BalsaException.class, () -> consumer.poll(LONG)).reason());
    }

    @ParameterizedTest
    @ValueSource(strings = {"names", "java", "re2"})
    void bufferedRecordsOfAnUnsubscribedTopicAreNotReturned(String kind) {
        cluster.createTopic("other", 1);
        write(cluster, P0, 0, 2);
        write(cluster, new TopicPartition("other", 0), 100, 1);
        BalsaConsumer<String, String> consumer = consumer("group.id=g", "max.poll.records=1");
        java.util.function.Consumer<String> subscribe = topic -> {
            switch (kind) {
                case "names" -> consumer.subscribe(List.of(topic));
                case "java" -> consumer.subscribe(Pattern.compile(topic));
                default -> consumer.subscribe(new SubscriptionPattern(topic));
            }
        };
        subscribe.accept(TOPIC);
        read(consumer, 1);
        subscribe.accept("other");
        assertEquals(numbers(100, 3), values(read(consumer, 3)));
        assertEquals(Set.of("other"), consumer.subscription());
        assertEquals(1, cluster.group().committed().get(P0));
    }

    @Test
    void javaPatternExcludesTopicsAndReadsNewOnesFromTheStart() {
        cluster.createTopic("logs-dlq", 1);
        write(cluster, P0, 0, 1);
        BalsaConsumer<String, String> consumer =
                consumer("group.id=g", "auto.offset.reset=latest", "metadata.max.age.ms=100");
        consumer.subscribe(Pattern.compile("logs(?!-dlq).*"));
        pollUntil(consumer, () -> !consumer.assignment().isEmpty());
        assertEquals(Set.of(TOPIC), consumer.subscription());
        cluster.createTopic("logs-new", 1);
        write(cluster, new TopicPartition("logs-new", 0), 100, 1);
        assertEquals(numbers(100, 3), values(read(consumer, 3)));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void wakeupBeforeCloseLosesNoCommit(boolean automatic) {
        write(cluster, P0, 0, 1);
        BalsaConsumer<String, String> consumer = consumer("group.id=g", "enable.auto.commit=" + automatic);
        consumer.subscribe(List.of(TOPIC), listener(() -> {}, automatic ? () -> {} : consumer::commitSync));
        read(consumer, 3);
        consumer.wakeup();
        consumer.close();
        assertEquals(Map.of(P0, 3L), cluster.group().committed());
        assertEquals(0, cluster.group().memberCount());
    }

    @Test
    void wakeupWaitsForTheListenerAndSurvivesAKnownPosition() {
        write(cluster, P0, 0, 2);
        BalsaConsumer<String, String> consumer = member();
        Runnable assigned = () -> {
            consumer.wakeup();
            consumer.seek(P0, consumer.position(P0) + 4);
        };
        consumer.subscribe(List.of(TOPIC), listener(assigned, () -> {}));
        assertThrows(WakeupException.class, () -> consumer.poll(LONG));
        consumer.wakeup();
        assertEquals(4, consumer.position(P0));
        assertThrows(WakeupException.class, () -> consumer.poll(LONG));
        assertEquals(numbers(4, 2), values(read(consumer, 2)));
    }

    @Test
    void failedAssignmentListenerRunsAgainBeforeAnyRecord() {
        write(cluster, P0, 0, 2);
        cluster.group().commitFromOutside(P0, 5);
        BalsaConsumer<String, String> consumer = member();
        AtomicBoolean fails = new AtomicBoolean(true);
        Runnable assigned = () -> {
            if (fails.getAndSet(false)) {
                throw new ArithmeticException();
            }
            consumer.seek(P0, 1);
        };
        consumer.subscribe(List.of(TOPIC), listener(assigned, () -> {}));
        assertThrows(ArithmeticException.class, () -> consumer.poll(LONG));
        assertEquals(numbers(1, 5), values(read(consumer, 5)));
    }

    @Test
    void closeFinishesDespiteFailingCallbacks() {
        write(cluster, P0, 0, 1);
        BalsaConsumer<String, String> consumer = member();
        Runnable revoked = () -> {
            consumer.commitAsync();
            throw new ArithmeticException();
        };
        consumer.subscribe(List.of(TOPIC), listener(() -> {}, revoked));
        read(consumer, 3);
        consumer.commitAsync(Map.of(P0, new OffsetAndMetadata(1)), (offsets, failure) -> {
            throw new SecurityException();
        });
        assertEquals(1, assertThrows(SecurityException.class, consumer::close).getSuppressed().length);
        assertEquals(Map.of(P0, 3L), cluster.group().committed());
        assertEquals(0, cluster.group().memberCount());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void listenerMayUnsubscribeOrClose(boolean closes) {
        BalsaConsumer<String, String> consumer = member();
        List<String> calls = new ArrayList<>();
        ConsumerRebalanceListener leaving = listener(() -> {}, () -> {
            calls.add("revoked");
            if (closes) {
                consumer.close();
            } else {
                consumer.unsubscribe();
            }
        });
        consumer.subscribe(List.of(TOPIC), leaving);
        pollUntil(consumer, () -> !consumer.assignment().isEmpty());
        consumer.subscribe(List.of("other"), leaving);
        assertTrue(consumer.poll(LONG).isEmpty());
        assertEquals(List.of("revoked"), calls);
        Awaitility.await().until(() -> cluster.group().memberCount() == 0);
    }

    @Test
    void errorInADeserializerLosesNoEarlierRecord() {
        write(cluster, P0, 0, 1);
        Deserializer<String> failing = (topic, data) -> {
            if (data[0] == '2') {
                throw new NoClassDefFoundError();
            }
            return "";
        };
        Map<String, String> options = Map.of("bootstrap.servers", cluster.bootstrap(), "auto.offset.reset", "earliest");
        try (BalsaConsumer<String, String> consumer = new BalsaConsumer<>(
                ConsumerConfig.TABLE.read(options),
                failing,
                failing,
                cluster.channels(),
                ClientClock.SYSTEM,
                new Random(1))) {
            consumer.assign(List.of(P0));
            assertEquals(
                    Map.of(P0, 2L),
                    consumer.poll(LONG).nextOffsets().entrySet().stream()
                            .collect(Collectors.toMap(
                                    Map.Entry::getKey, entry -> entry.getValue().offset())));
            assertThrows(NoClassDefFoundError.class, () -> consumer.poll(LONG));
            assertEquals(2, consumer.position(P0));
        }
    }

    @Test
    void busyPartitionDoesNotHideTheErrorOfAnother() {
        cluster.createTopic(TOPIC, 2);
        write(cluster, P0, 0, 2);
        BalsaConsumer<String, String> consumer = consumer("auto.offset.reset=none", "max.poll.records=1");
        consumer.assign(List.of(P0));
        consumer.seek(P0, 0);
        read(consumer, 1);
        consumer.assign(List.of(P0, P1));
        assertEquals(
                Set.of(P1),
                assertThrows(NoOffsetForPartitionException.class, () -> consumer.poll(LONG))
                        .partitions());
        assertEquals(numbers(1, 1), values(read(consumer, 1)));
    }

    @Test
    void invalidCommitDoesNotBlockLaterOnes() {
        BalsaConsumer<String, String> consumer = member();
        Map<TopicPartition, OffsetAndMetadata> invalid = new HashMap<>();
        invalid.put(P0, null);
        assertThrows(NullPointerException.class, () -> consumer.commitSync(invalid));
        consumer.commitSync(Map.of(P0, new OffsetAndMetadata(1, null)), LONG);
        assertEquals(Map.of(P0, new OffsetAndMetadata(1, "")), consumer.committed(Set.of(P0)));
    }

    @Test
    void commitsNothingBeforeJoiningOrWhenPartitionsAreDropped() {
        cluster.createTopic(TOPIC, 2);
        write(cluster, P0, 0, 1);
        BalsaConsumer<String, String> consumer = consumer("group.id=g", "auto.commit.interval.ms=600000");
        consumer.subscribe(List.of(TOPIC));
        assertThrows(CommitFailedException.class, () -> consumer.commitSync(Map.of(P0, new OffsetAndMetadata(1))));
        consumer.unsubscribe();
        consumer.assign(List.of(P0));
        read(consumer, 3);
        consumer.assign(List.of(P1));
        consumer.unsubscribe();
        assertEquals(Map.of(), cluster.group().committed());
    }

    @Test
    @Tag("full") // Without a wakeup, the poll would report the error after the event loop's longest wait, 10 s.
    void pollRejectsAnIllegalTopicNameAtOnce() {
        BalsaConsumer<String, String> reader = consumer();
        reader.assign(List.of(new TopicPartition("no spaces", 0)));
        long startNanos = System.nanoTime();
        assertThrows(InvalidTopicException.class, () -> reader.poll(LONG));
        assertTrue(Duration.ofNanos(System.nanoTime() - startNanos).toSeconds() < 9);
    }

    @Test
    void permanentErrorsDoNotWaitForATimeout() {
        BalsaConsumer<String, String> reader = consumer();
        TopicPartition illegal = new TopicPartition("no spaces", 0);
        assertThrows(InvalidTopicException.class, () -> reader.endOffsets(List.of(illegal), LONG));
        assertThrows(InvalidTopicException.class, () -> reader.partitionsFor(illegal.topic(), LONG));
        BalsaConsumer<String, String> member = consumer("group.id=" + "g".repeat(250));
        assertThrows(InvalidGroupIdException.class, () -> member.committed(Set.of(P0), LONG));
        member.subscribe(List.of(TOPIC));
        assertThrows(InvalidGroupIdException.class, () -> member.poll(LONG));
    }

    @Test
    void lagOfAPausedPartitionIsLookedUp() {
        write(cluster, P0, 0, 1);
        BalsaConsumer<String, String> consumer = consumer();
        consumer.assign(List.of(P0));
        consumer.pause(List.of(P0));
        pollUntil(consumer, () -> consumer.currentLag(P0).equals(OptionalLong.of(3)));
        write(cluster, P0, 3, 1);
        consumer.endOffsets(List.of(P0));
        assertEquals(OptionalLong.of(6), consumer.currentLag(P0));
    }

    @Test
    void readsMorePartitionsThanOneRequestMayName() {
        cluster.createTopic(TOPIC, 1_001);
        BalsaConsumer<String, String> consumer = consumer();
        List<TopicPartition> all = consumer.partitionsFor(TOPIC).stream()
                .map(info -> new TopicPartition(info.topic(), info.partition()))
                .toList();
        write(cluster, P0, 0, 1);
        write(cluster, all.get(1_000), 0, 1);
        consumer.assign(all);
        assertEquals(1_001, consumer.endOffsets(all).size());
        assertEquals(6, read(consumer, 6).size());
        assertEquals(Set.of(TOPIC), consumer.listTopics().keySet());
        assertEquals(List.of(), consumer.partitionsFor("missing"));
    }
}
