package dev.balsa.bench.network;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** The load program of Kafka's Java client, with its default settings. See client/conformance/README.md. */
final class KafkaLoad {
    private static final Duration POLL = Duration.ofMillis(200);

    private final PrintWriter events = new PrintWriter(System.out, false, StandardCharsets.UTF_8);
    private final String bootstrap;
    private final String topic;

    private KafkaLoad(String bootstrap, String topic) {
        this.bootstrap = bootstrap;
        this.topic = topic;
    }

    public static void main(String[] arguments) throws IOException {
        KafkaLoad load = new KafkaLoad(arguments[1], arguments[2]);
        try (var timer = Executors.newSingleThreadScheduledExecutor()) {
            var _ = timer.scheduleWithFixedDelay(load.events::flush, 0, 50, TimeUnit.MILLISECONDS);
            switch (Role.valueOf(arguments[0].toUpperCase(Locale.ROOT))) {
                case PRODUCER -> load.produce();
                case CONSUMER -> load.consume(arguments[3]);
                case WORKER -> load.work(arguments[3]);
            }
        }
    }

    private void produce() throws IOException {
        Map<String, Object> options = Map.of("bootstrap.servers", bootstrap);
        var input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        try (var producer = new KafkaProducer<>(options, new ByteArraySerializer(), new ByteArraySerializer())) {
            events.println("ready");
            int sent = 0;
            for (String line = input.readLine(); line != null; line = input.readLine()) {
                int total = Integer.parseInt(line);
                for (; sent < total; sent++) {
                    int number = sent / Progress.PARTITIONS;
                    byte[] digits = String.format(Locale.ROOT, "%010d", number).getBytes(StandardCharsets.UTF_8);
                    byte[] value = Arrays.copyOf(digits, Progress.VALUE_BYTES);
                    var _ = producer.send(
                            new ProducerRecord<>(topic, sent % Progress.PARTITIONS, null, value),
                            (written, error) -> events.println(
                                    error == null
                                            ? "record " + written.partition() + " " + written.offset() + " " + number
                                            : "failed " + error));
                }
            }
        }
    }

    private void consume(String group) {
        Map<String, Object> options =
                Map.of("bootstrap.servers", bootstrap, "group.id", group, "auto.offset.reset", "earliest");
        try (var consumer = new KafkaConsumer<>(options, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            events.println("ready");
            consumer.subscribe(List.of(topic));
            while (true) {
                consumer.poll(POLL).forEach(this::report);
            }
        }
    }

    private void work(String group) {
        Map<String, Object> options = Map.of("bootstrap.servers", bootstrap, "group.id", group);
        try (var worker = new KafkaShareConsumer<>(options, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            events.println("ready");
            worker.subscribe(List.of(topic));
            while (true) {
                worker.poll(POLL).forEach(this::report);
            }
        }
    }

    private void report(ConsumerRecord<byte[], byte[]> record) {
        String number = new String(record.value(), 0, Progress.DIGITS, StandardCharsets.UTF_8);
        events.println("record " + record.partition() + " " + record.offset() + " " + number);
    }
}
