package dev.balsa.system.differential;

import dev.balsa.system.differential.Step.Message;
import dev.balsa.system.differential.Step.Offset;
import dev.balsa.system.differential.Step.Partition;
import dev.balsa.system.differential.Step.Payload;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.OffsetCommitCallback;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RecordDeserializationException;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.Deserializer;

/** The client calls of every step, in Kafka's API. {@link PortedProgram} compiles this file against Balsa's. */
public final class KafkaProgram implements Program {
    /** Bounds calls that are expected to finish. */
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    /** Bounds calls that cannot succeed. */
    private static final Duration SHORT_TIMEOUT = Duration.ofMillis(100);

    private static final Duration POLL_TIMEOUT = Duration.ofMillis(10);

    /** The default of the broker option {@code offset.metadata.max.bytes}. */
    private static final int MAX_OFFSET_METADATA = 4096;

    private final Broker broker;
    private final long startMs = System.currentTimeMillis();
    private final Map<String, Integer> partitionCounts = new HashMap<>();
    private final Set<String> listenerCalls = new TreeSet<>();
    private Producer<byte[], byte[]> producer;
    private Consumer<byte[], byte[]> consumer;
    private int maxPollRecords;

    /** Null without a subscription. */
    private Predicate<String> subscribed;

    /** Whether a poll has revoked partitions in a rebalance that has not yet completed. */
    private boolean rebalancing;

    /**
     * Whether the last rebalance revoked partitions. Kafka's cooperative protocol then runs a second one, and a
     * consumer that leaves during it reports its partitions as lost ({@code ConsumerCoordinator.onLeavePrepare}).
     */
    private boolean mayRebalanceAgain;

    public KafkaProgram(Broker broker) {
        this.broker = broker;
    }

    @Override
    public String execute(Step step) {
        listenerCalls.clear();
        String outcome = outcome(() -> call(step));
        return listenerCalls.isEmpty() ? outcome : outcome + " after " + listenerCalls;
    }

    private Object call(Step step) throws Exception {
        return switch (step) {
            case Step.OpenProducer(var options) -> run(() -> openProducer(options));
            case Step.Send(var messages, var completion) -> send(producer, messages, completion);
            case Step.SendToMissing(var partition) -> sendToMissing(partition);
            case Step.ProducerPartitionsFor(var topic) -> describe(producer.partitionsFor(topic));
            case Step.Flush() -> run(producer::flush);
            case Step.CloseProducer(var timeoutMs) -> run(() -> producer.close(Duration.ofMillis(timeoutMs)));
            case Step.OpenConsumer(var options) -> run(() -> openConsumer(options));
            case Step.Assign(var partitions) -> run(() -> assign(partitions));
            case Step.Subscribe(var topics) -> run(() -> subscribe(topics));
            case Step.SubscribePattern(var pattern) -> run(() -> subscribe(pattern));
            case Step.Unsubscribe() -> run(this::unsubscribe);
            case Step.Describe() ->
                List.of(sorted(consumer.assignment()), sorted(consumer.subscription()), sorted(consumer.paused()));
            case Step.PollToEnd() -> pollToEnd();
            case Step.PollOnce(var timeoutMs) ->
                consumer.poll(Duration.ofMillis(timeoutMs)).count();
            case Step.Seek(var partition, var offset) -> run(() -> consumer.seek(of(partition), offset));
            case Step.SeekToBeginning(var partitions) -> run(() -> consumer.seekToBeginning(of(partitions)));
            case Step.SeekToEnd(var partitions) -> run(() -> consumer.seekToEnd(of(partitions)));
            case Step.Positions() -> sorted(positions(), position -> position);
            case Step.Position(var partition) -> consumer.position(of(partition));
            case Step.Pause(var partitions) -> run(() -> consumer.pause(of(partitions)));
            case Step.Resume(var partitions) -> run(() -> consumer.resume(of(partitions)));
            case Step.CommitSync(var offsets) ->
                offsets == null ? run(consumer::commitSync) : run(() -> consumer.commitSync(of(offsets)));
            case Step.CommitAsync(var offsets) -> commitAsync(offsets);
            case Step.CommitToMissing(var partition) ->
                run(() -> consumer.commitSync(Map.of(of(partition), new OffsetAndMetadata(1)), Duration.ofSeconds(10)));
            case Step.Committed(var partitions) ->
                sorted(consumer.committed(new HashSet<>(of(partitions))), KafkaProgram::describe);
            case Step.OffsetsForTimes(var timestamps) -> offsetsForTimes(timestamps);
            case Step.BeginningOffsets(var partitions) ->
                sorted(consumer.beginningOffsets(of(partitions)), offset -> offset);
            case Step.EndOffsets(var partitions) -> sorted(consumer.endOffsets(of(partitions)), offset -> offset);
            case Step.EndOffsetOfMissing(var partition) -> consumer.endOffsets(List.of(of(partition)), SHORT_TIMEOUT);
            case Step.CurrentLag(var partition) -> {
                consumer.endOffsets(List.of(of(partition)));
                yield consumer.currentLag(of(partition));
            }
            case Step.ConsumerPartitionsFor(var topic) -> describe(consumer.partitionsFor(topic));
            case Step.ListTopics(var prefix) ->
                sorted(consumer.listTopics(), KafkaProgram::describe).subMap(prefix, prefix + Character.MAX_VALUE);
            case Step.GroupMetadata() -> consumer.groupMetadata().groupId();
            case Step.Wakeup() -> run(consumer::wakeup);
            case Step.CloseConsumer() -> run(consumer::close);
            case Step.CreateTopic(var topic, var partitions, var options) -> {
                broker.createTopic(topic, partitions, options);
                partitionCounts.put(topic, partitions);
                yield "ok";
            }
            case Step.AddPartitions(var topic, var total) -> {
                broker.addPartitions(topic, total);
                partitionCounts.put(topic, total);
                yield "ok";
            }
            case Step.DeleteRecords(var partition, var offset) -> broker.deleteRecords(partition, offset);
        };
    }

    private void openProducer(Map<String, String> options) {
        if (producer != null) {
            producer.close();
        }
        producer = newProducer(options);
    }

    private Producer<byte[], byte[]> newProducer(Map<String, String> options) {
        Properties defaults = new Properties();
        defaults.put(ProducerConfig.BOOTSTRAP_SERVERS_CONFIG, "PLAINTEXT://" + broker.bootstrap());
        Properties properties = new Properties(defaults);
        properties.put(ProducerConfig.KEY_SERIALIZER_CLASS_CONFIG, ByteArraySerializer.class);
        properties.put(ProducerConfig.VALUE_SERIALIZER_CLASS_CONFIG, ByteArraySerializer.class.getName());
        properties.put(ProducerConfig.RETRY_BACKOFF_MS_CONFIG, 10);
        properties.putAll(options);
        return new KafkaProducer<>(properties);
    }

    private Object sendToMissing(Partition partition) {
        var options = Map.of(ProducerConfig.MAX_BLOCK_MS_CONFIG, Long.toString(SHORT_TIMEOUT.toMillis()));
        try (Producer<byte[], byte[]> withShortTimeout = newProducer(options)) {
            Message message = new Message(partition.topic(), partition.index(), 1L, null, null, null);
            return send(withShortTimeout, List.of(message), Step.Completion.GET);
        }
    }

    /** Returns the outcome of each message as the future and the callback report it. */
    private List<String> send(Producer<byte[], byte[]> sender, List<Message> messages, Step.Completion completion) {
        List<Callable<Object>> outcomes = new ArrayList<>();
        for (Message message : messages) {
            CompletableFuture<String> callback = new CompletableFuture<>();
            try {
                Future<RecordMetadata> future = sender.send(
                        toRecord(message),
                        (metadata, failure) -> callback.complete(
                                failure == null ? describe(metadata) : name(failure) + " at " + metadata.offset()));
                outcomes.add(() -> {
                    String pending = completion == Step.Completion.GET || future.isDone() ? "" : "still pending, ";
                    return pending + "future " + outcome(() -> describe(await(future))) + ", callback "
                            + await(callback);
                });
            } catch (RuntimeException e) {
                outcomes.add(() -> "throws " + name(e));
            }
        }
        switch (completion) {
            case GET -> {}
            case FLUSH -> sender.flush();
            case CLOSE -> sender.close();
        }
        return outcomes.stream().map(KafkaProgram::outcome).toList();
    }

    private static <T> T await(Future<T> future) throws Exception {
        try {
            return future.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        } catch (java.util.concurrent.TimeoutException e) {
            throw new AssertionError("a send did not complete within " + TIMEOUT, e);
        }
    }

    private static ProducerRecord<byte[], byte[]> toRecord(Message message) {
        Long timestamp = message.timestamp();
        if (timestamp != null && timestamp >= Message.AHEAD) {
            timestamp = System.currentTimeMillis() + timestamp - Message.AHEAD;
        }
        var record = new ProducerRecord<>(
                message.topic(), message.partition(), timestamp, bytes(message.key()), bytes(message.value()), null);
        if (message.headers() != null) {
            message.headers().forEach(header -> record.headers().add(header.key(), bytes(header.value())));
        }
        return record;
    }

    private static byte[] bytes(Payload payload) {
        if (payload == null) {
            return null;
        }
        byte[] bytes = new byte[payload.size()];
        if (payload.compressible()) {
            Arrays.fill(bytes, (byte) payload.seed());
        } else {
            new Random(payload.seed()).nextBytes(bytes);
        }
        return bytes;
    }

    private void openConsumer(Map<String, String> options) {
        if (consumer != null) {
            consumer.close();
        }
        Map<String, Object> all = new HashMap<>();
        all.put(ConsumerConfig.BOOTSTRAP_SERVERS_CONFIG, broker.bootstrap());
        all.put(ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, 20);
        all.put(ConsumerConfig.RETRY_BACKOFF_MS_CONFIG, 10);
        all.put(ConsumerConfig.HEARTBEAT_INTERVAL_MS_CONFIG, 200);
        all.put(ConsumerConfig.METADATA_MAX_AGE_CONFIG, 500);
        all.put(ConsumerConfig.AUTO_COMMIT_INTERVAL_MS_CONFIG, 3_600_000);
        all.put(
                ConsumerConfig.PARTITION_ASSIGNMENT_STRATEGY_CONFIG,
                "org.apache.kafka.clients.consumer.CooperativeStickyAssignor");
        all.putAll(options);
        Deserializer<byte[]> values = (topic, data) -> {
            if (data != null && data.length == Payload.UNDESERIALIZABLE_SIZE) {
                throw new IllegalArgumentException("rejected by the deserializer");
            }
            return data;
        };
        consumer = new KafkaConsumer<>(all, new ByteArrayDeserializer(), values);
        maxPollRecords = Integer.parseInt(options.getOrDefault(ConsumerConfig.MAX_POLL_RECORDS_CONFIG, "500"));
        subscribed = null;
    }

    private void assign(List<Partition> partitions) {
        consumer.assign(of(partitions));
        subscribed = null;
    }

    private void subscribe(List<String> topics) {
        consumer.subscribe(topics, new Listener());
        subscribed = topics.isEmpty() ? null : topics::contains;
    }

    private void subscribe(String regex) {
        Pattern pattern = regex == null ? null : Pattern.compile(regex);
        consumer.subscribe(pattern, new Listener());
        subscribed = pattern.asMatchPredicate();
    }

    private void unsubscribe() {
        consumer.unsubscribe();
        subscribed = null;
    }

    /** Records a call per partition, since the number of rebalances depends on timing. */
    private final class Listener implements ConsumerRebalanceListener {
        @Override
        public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
            mayRebalanceAgain = rebalancing;
            rebalancing = false;
            partitions.forEach(partition -> listenerCalls.add("assigned " + partition));
        }

        @Override
        public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
            rebalancing = true;
            partitions.forEach(partition -> listenerCalls.add("revoked " + partition));
        }

        @Override
        public void onPartitionsLost(Collection<TopicPartition> partitions) {
            partitions.forEach(partition -> listenerCalls.add((mayRebalanceAgain ? "revoked " : "lost ") + partition));
        }
    }

    /** Returns the records by partition, since their division among polls depends on timing. */
    private Object pollToEnd() throws Exception {
        Map<TopicPartition, List<String>> read = new HashMap<>();
        Map<TopicPartition, Long> endOffsets = new HashMap<>();
        long startNanos = System.nanoTime();
        rebalancing = false;
        boolean mayHaveRejoined;
        do {
            if (System.nanoTime() - startNanos > TIMEOUT.toNanos()) {
                throw new AssertionError("still at " + positions() + " instead of " + endOffsets + " after " + TIMEOUT);
            }
            mayHaveRejoined = mayRebalanceAgain;
            try {
                ConsumerRecords<byte[], byte[]> records = consumer.poll(POLL_TIMEOUT);
                if (records.count() > maxPollRecords) {
                    return "one poll returned " + records.count() + " records";
                }
                for (TopicPartition partition : records.partitions()) {
                    List<String> lines = read.computeIfAbsent(partition, _ -> new ArrayList<>());
                    records.records(partition).forEach(record -> lines.add(describe(record)));
                }
            } catch (RecordDeserializationException e) {
                read.computeIfAbsent(e.topicPartition(), _ -> new ArrayList<>()).add("@" + e.offset() + " rejected");
                consumer.seek(e.topicPartition(), e.offset() + 1);
            }
        } while (!isFullyAssigned() || !isAtEnd(endOffsets) || awaitsSecondRebalance(mayHaveRejoined));
        return sorted(read, lines -> lines);
    }

    /**
     * Whether a second rebalance could make the next commit fail. It starts in the poll after the first one has ended.
     * While it runs, Kafka rejects a commit for that reason before it checks the size of the metadata.
     */
    private boolean awaitsSecondRebalance(boolean mayHaveRejoined) {
        if (subscribed == null || !mayRebalanceAgain) {
            return false;
        }
        TopicPartition any =
                new TopicPartition(partitionCounts.keySet().iterator().next(), 0);
        var neverStored = Map.of(any, new OffsetAndMetadata(0, "x".repeat(MAX_OFFSET_METADATA + 1)));
        return !mayHaveRejoined
                || outcome(() -> run(() -> consumer.commitSync(neverStored))).contains("RebalanceInProgress");
    }

    private boolean isFullyAssigned() {
        if (subscribed == null) {
            return true;
        }
        Set<TopicPartition> expected = new HashSet<>();
        partitionCounts.forEach((topic, count) -> {
            for (int index = 0; index < count && subscribed.test(topic); index++) {
                expected.add(new TopicPartition(topic, index));
            }
        });
        return !rebalancing && expected.equals(consumer.assignment());
    }

    /** Asks the broker's admin client, so that the check does not change what the consumer knows. */
    private boolean isAtEnd(Map<TopicPartition, Long> endOffsets) throws Exception {
        Map<TopicPartition, Long> positions = positions();
        positions.keySet().removeAll(consumer.paused());
        for (TopicPartition partition : positions.keySet()) {
            if (!endOffsets.containsKey(partition)) {
                endOffsets.put(partition, broker.endOffset(new Partition(partition.topic(), partition.partition())));
            }
        }
        return endOffsets.entrySet().containsAll(positions.entrySet());
    }

    private Map<TopicPartition, Long> positions() {
        Map<TopicPartition, Long> positions = new HashMap<>();
        consumer.assignment().forEach(partition -> positions.put(partition, consumer.position(partition)));
        return positions;
    }

    private Object commitAsync(Map<Partition, Offset> offsets) {
        List<String> calls = new ArrayList<>();
        OffsetCommitCallback callback = (committed, failure) -> calls.add(
                failure == null ? sorted(committed, KafkaProgram::describe).toString() : name(failure));
        if (offsets == null) {
            consumer.commitAsync(callback);
        } else {
            consumer.commitAsync(of(offsets), callback);
        }
        // commitSync runs the callbacks of earlier commits, but Kafka 4.4.0 does not wait for a commit that is still
        // looking for the coordinator (findings/kafka-commit-sync-skips-async-callback.sh).
        long startNanos = System.nanoTime();
        consumer.commitSync(Map.of());
        while (calls.isEmpty()) {
            if (System.nanoTime() - startNanos > TIMEOUT.toNanos()) {
                throw new AssertionError("the commit callback did not run within " + TIMEOUT);
            }
            consumer.listTopics();
            consumer.commitSync(Map.of());
        }
        return calls;
    }

    private Object offsetsForTimes(Map<Partition, Long> timestamps) {
        Map<TopicPartition, Long> query = new HashMap<>();
        timestamps.forEach((partition, timestamp) -> query.put(of(partition), timestamp));
        return sorted(consumer.offsetsForTimes(query), found -> "@" + found.offset() + " " + time(found.timestamp()));
    }

    private String describe(RecordMetadata metadata) {
        return "%s-%d@%d %s sizes %d %d"
                .formatted(
                        metadata.topic(),
                        metadata.partition(),
                        metadata.offset(),
                        time(metadata.timestamp()),
                        metadata.serializedKeySize(),
                        metadata.serializedValueSize());
    }

    private String describe(ConsumerRecord<byte[], byte[]> record) {
        List<String> headers = new ArrayList<>();
        for (Header header : record.headers()) {
            headers.add(header.key() + "=" + digest(header.value()));
        }
        return "@%d %s %s key %s value %s sizes %d %d headers %s"
                .formatted(
                        record.offset(),
                        record.timestampType().name(),
                        time(record.timestamp()),
                        digest(record.key()),
                        digest(record.value()),
                        record.serializedKeySize(),
                        record.serializedValueSize(),
                        headers);
    }

    private static String describe(OffsetAndMetadata offset) {
        String metadata = offset.metadata();
        return offset.offset() + " '" + (metadata.length() > 20 ? metadata.length() + " characters" : metadata) + "'";
    }

    private static Set<String> describe(List<PartitionInfo> partitions) {
        return sorted(partitions.stream()
                .map(info -> info.topic() + "-" + info.partition())
                .toList());
    }

    private static String digest(byte[] bytes) {
        return bytes == null ? "null" : bytes.length + ":" + Integer.toHexString(Arrays.hashCode(bytes));
    }

    /** Hides readings of the clock. The tolerance covers adjustments of the clock. */
    private String time(long timestamp) {
        return timestamp >= startMs - TIMEOUT.toMillis() ? "t=clock" : "t=" + timestamp;
    }

    private static String outcome(Callable<Object> call) {
        try {
            return String.valueOf(call.call());
        } catch (ExecutionException e) {
            return "throws " + name(e.getCause());
        } catch (Exception e) {
            return "throws " + name(e);
        }
    }

    private static String name(Throwable failure) {
        return ExceptionNames.of(failure);
    }

    private static String run(Runnable call) {
        call.run();
        return "ok";
    }

    private static TopicPartition of(Partition partition) {
        return new TopicPartition(partition.topic(), partition.index());
    }

    private static List<TopicPartition> of(List<Partition> partitions) {
        return partitions == null
                ? null
                : partitions.stream().map(KafkaProgram::of).toList();
    }

    private static Map<TopicPartition, OffsetAndMetadata> of(Map<Partition, Offset> offsets) {
        Map<TopicPartition, OffsetAndMetadata> converted = new HashMap<>();
        offsets.forEach((partition, offset) ->
                converted.put(of(partition), new OffsetAndMetadata(offset.offset(), offset.metadata())));
        return converted;
    }

    private static Set<String> sorted(Collection<?> values) {
        return new TreeSet<>(values.stream().map(Object::toString).toList());
    }

    private static <V> TreeMap<String, Object> sorted(Map<?, V> map, Function<V, Object> describe) {
        TreeMap<String, Object> sorted = new TreeMap<>();
        map.forEach((key, value) -> sorted.put(key.toString(), value == null ? null : describe.apply(value)));
        return sorted;
    }

    @Override
    public void close() {
        try {
            if (producer != null) {
                producer.close();
            }
            if (consumer != null) {
                consumer.close();
            }
            for (String topic : partitionCounts.keySet()) {
                broker.deleteTopic(topic);
            }
        } catch (Exception e) {
            throw new AssertionError("failed to clean up", e);
        }
    }
}
