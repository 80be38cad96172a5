package dev.balsa.testkit;

import dev.balsa.client.consumer.BalsaConsumer;
import dev.balsa.client.producer.BalsaProducer;
import dev.balsa.client.queue.Acknowledgement;
import dev.balsa.client.queue.Delivery;
import dev.balsa.client.queue.QueueConsumer;
import dev.balsa.testkit.cluster.Polling;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Creates the native clients of a listener behind one interface. Options are written as {@code key=value}. */
enum Listener {
    KAFKA,
    GRPC;

    private static final Duration POLL = Duration.ofMillis(20);

    /** A producer with the client id {@code shop}. */
    record Writer(BiFunction<String, String, Future<?>> sender, Map<String, Runnable> transactions, Runnable closer)
            implements AutoCloseable {
        Future<?> start(String topic, String value) {
            return sender.apply(topic, value);
        }

        void send(String topic, String... values) throws ExecutionException, InterruptedException {
            for (String value : values) {
                start(topic, value).get();
            }
        }

        /** @param step init, begin, commit or abort */
        void transaction(String step) {
            transactions.get(step).run();
        }

        @Override
        public void close() {
            closer.run();
        }
    }

    /**
     * A member of the group {@code billing} that reads the topic {@code orders} and never commits by itself.
     *
     * @param callbacks the rebalance callbacks that had partitions: assigned, revoked or lost
     */
    record Reader(
            Supplier<List<String>> poller,
            Runnable commit,
            Runnable closer,
            List<String> callbacks,
            List<String> values)
            implements AutoCloseable {
        void pollUntil(BooleanSupplier condition) {
            Polling.await(
                    Duration.ofSeconds(60),
                    () -> {
                        values.addAll(poller.get());
                        return condition.getAsBoolean();
                    },
                    () -> "the consumer has seen " + callbacks + " and " + values);
        }

        void pollUntilCount(int count) {
            pollUntil(() -> values.size() >= count);
        }

        @Override
        public void close() {
            closer.run();
        }
    }

    private Map<String, Object> options(Control control, String defaults, String... more) {
        Map<String, Object> options = new HashMap<>();
        options.put("bootstrap.servers", this == KAFKA ? control.addresses.kafka() : control.addresses.grpc());
        Stream.concat(Stream.of(defaults.split(" ")), Stream.of(more))
                .map(option -> option.split("=", 2))
                .forEach(pair -> options.put(pair[0], pair[1]));
        return options;
    }

    Writer writer(Control control, String... more) {
        Map<String, Object> options = options(control, "client.id=shop linger.ms=0 retry.backoff.ms=20", more);
        if (this == KAFKA) {
            var producer = new KafkaProducer<>(options, new StringSerializer(), new StringSerializer());
            return new Writer(
                    (topic, value) -> producer.send(new ProducerRecord<>(topic, value)),
                    Map.of(
                            "init",
                            producer::initTransactions,
                            "begin",
                            producer::beginTransaction,
                            "commit",
                            producer::commitTransaction,
                            "abort",
                            producer::abortTransaction),
                    () -> producer.close(Duration.ZERO));
        }
        var text = new dev.balsa.client.serialization.StringSerializer();
        var producer = new BalsaProducer<>(options, text, text);
        return new Writer(
                (topic, value) -> producer.send(new dev.balsa.client.producer.ProducerRecord<>(topic, value)),
                Map.of(
                        "init",
                        producer::initTransactions,
                        "begin",
                        producer::beginTransaction,
                        "commit",
                        producer::commitTransaction,
                        "abort",
                        producer::abortTransaction),
                () -> producer.close(Duration.ZERO));
    }

    /** Reads {@code orders} as a queue of {@code billing}. Its commit accepts the last poll, and throws any error. */
    Reader queueReader(Control control) {
        Map<String, Object> options = options(control, "group.id=billing");
        if (this == KAFKA) {
            var consumer = new KafkaShareConsumer<>(options, new StringDeserializer(), new StringDeserializer());
            consumer.subscribe(List.of("orders"));
            return new Reader(
                    () -> {
                        List<String> values = new ArrayList<>();
                        consumer.poll(POLL).forEach(record -> values.add(record.value()));
                        return values;
                    },
                    () -> consumer.commitSync()
                            .values()
                            .forEach(result -> result.ifPresent(error -> {
                                throw error;
                            })),
                    consumer::close,
                    List.of(),
                    new ArrayList<>());
        }
        var queue = new QueueConsumer(options, "orders");
        List<Delivery> held = new ArrayList<>();
        return new Reader(
                () -> {
                    held.clear();
                    held.addAll(queue.receive(100, POLL));
                    return held.stream()
                            .map(each -> new String(each.record().value(), StandardCharsets.UTF_8))
                            .toList();
                },
                () -> held.forEach(each -> queue.acknowledge(Acknowledgement.accept(each.receipt()))),
                queue::close,
                List.of(),
                new ArrayList<>());
    }

    /** @param commitsOnRevocation whether it commits in its rebalance listener */
    Reader reader(Control control, boolean commitsOnRevocation, String... more) {
        Map<String, Object> options = options(
                control,
                "client.id=biller group.id=billing enable.auto.commit=false auto.offset.reset=earliest fetch.max.wait.ms=50",
                more);
        if (!options.containsKey("group.protocol")) {
            options.put("heartbeat.interval.ms", "100");
        }
        List<String> callbacks = new CopyOnWriteArrayList<>();
        AtomicReference<Runnable> commit = new AtomicReference<>();
        BiConsumer<String, Collection<?>> callback = (name, partitions) -> {
            if (!partitions.isEmpty()) {
                callbacks.add(name);
                if (commitsOnRevocation && name.equals("revoked")) {
                    commit.get().run();
                }
            }
        };
        Reader reader =
                this == KAFKA ? kafkaReader(options, callback, callbacks) : grpcReader(options, callback, callbacks);
        commit.set(reader.commit());
        return reader;
    }

    private static Reader kafkaReader(
            Map<String, Object> options, BiConsumer<String, Collection<?>> callback, List<String> callbacks) {
        var consumer = new KafkaConsumer<>(options, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of("orders"), new ConsumerRebalanceListener() {
            @Override
            public void onPartitionsRevoked(Collection<org.apache.kafka.common.TopicPartition> partitions) {
                callback.accept("revoked", partitions);
            }

            @Override
            public void onPartitionsAssigned(Collection<org.apache.kafka.common.TopicPartition> partitions) {
                callback.accept("assigned", partitions);
            }

            @Override
            public void onPartitionsLost(Collection<org.apache.kafka.common.TopicPartition> partitions) {
                callback.accept("lost", partitions);
            }
        });
        Supplier<List<String>> poll = () -> {
            List<String> values = new ArrayList<>();
            consumer.poll(POLL).forEach(record -> values.add(record.value()));
            return values;
        };
        return new Reader(poll, consumer::commitSync, consumer::close, callbacks, new ArrayList<>());
    }

    private static Reader grpcReader(
            Map<String, Object> options, BiConsumer<String, Collection<?>> callback, List<String> callbacks) {
        var text = new dev.balsa.client.serialization.StringDeserializer();
        var consumer = new BalsaConsumer<>(options, text, text);
        consumer.subscribe(List.of("orders"), new dev.balsa.client.consumer.ConsumerRebalanceListener() {
            @Override
            public void onPartitionsRevoked(Collection<dev.balsa.client.TopicPartition> partitions) {
                callback.accept("revoked", partitions);
            }

            @Override
            public void onPartitionsAssigned(Collection<dev.balsa.client.TopicPartition> partitions) {
                callback.accept("assigned", partitions);
            }

            @Override
            public void onPartitionsLost(Collection<dev.balsa.client.TopicPartition> partitions) {
                callback.accept("lost", partitions);
            }
        });
        Supplier<List<String>> poll = () -> {
            List<String> values = new ArrayList<>();
            consumer.poll(POLL).forEach(record -> values.add(record.value()));
            return values;
        };
        return new Reader(poll, consumer::commitSync, consumer::close, callbacks, new ArrayList<>());
    }
}
