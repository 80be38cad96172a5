import dev.balsa.client.BalsaException;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.consumer.BalsaConsumer;
import dev.balsa.client.consumer.ConsumerRebalanceListener;
import dev.balsa.client.consumer.ConsumerRecord;
import dev.balsa.client.producer.BalsaProducer;
import dev.balsa.client.producer.ProducerRecord;
import dev.balsa.client.queue.Delivery;
import dev.balsa.client.queue.QueueConsumer;
import dev.balsa.client.queue.QueueHandler;
import dev.balsa.client.serialization.ByteArrayDeserializer;
import dev.balsa.client.serialization.ByteArraySerializer;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

/** The load program of the Java client. See client/conformance/README.md. */
public final class Load {
    private static final int PARTITIONS = 12;
    private static final int VALUE_BYTES = 1_000;
    private static final int DIGITS = 10;
    private static final int HANDLERS = 16;
    private static final PrintWriter EVENTS = new PrintWriter(System.out, false, StandardCharsets.UTF_8);

    public static void main(String[] arguments) throws IOException {
        Executors.newSingleThreadScheduledExecutor(Thread.ofPlatform().daemon().factory())
                .scheduleWithFixedDelay(EVENTS::flush, 0, 50, TimeUnit.MILLISECONDS);
        Map<String, String> options = new HashMap<>(Map.of("bootstrap.servers", arguments[1]));
        String topic = arguments[2];
        if (arguments[0].equals("producer")) {
            produce(options, topic);
            return;
        }
        options.putAll(Map.of("group.id", arguments[3], "auto.offset.reset", "earliest"));
        if (arguments[0].equals("consumer")) {
            consume(options, topic);
        } else {
            work(options, topic);
        }
    }

    private static void produce(Map<String, String> options, String topic) throws IOException {
        var producer = new BalsaProducer<>(options, new ByteArraySerializer(), new ByteArraySerializer());
        var input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        EVENTS.println("ready");
        int sent = 0;
        for (String line = input.readLine(); line != null; line = input.readLine()) {
            for (int total = Integer.parseInt(line); sent < total; sent++) {
                int number = sent / PARTITIONS;
                byte[] value = Arrays.copyOf("%010d".formatted(number).getBytes(StandardCharsets.UTF_8), VALUE_BYTES);
                producer.send(
                        new ProducerRecord<>(topic, sent % PARTITIONS, null, value),
                        (written, error) -> EVENTS.println(
                                error == null
                                        ? "record " + written.partition() + " " + written.offset() + " " + number
                                        : "failed " + error));
            }
        }
    }

    private static void consume(Map<String, String> options, String topic) {
        options.put("enable.auto.commit", "false");
        var consumer = new BalsaConsumer<>(options, new ByteArrayDeserializer(), new ByteArrayDeserializer());
        EVENTS.println("ready");
        consumer.subscribe(List.of(topic), new ConsumerRebalanceListener() {
            @Override
            public void onPartitionsAssigned(Collection<TopicPartition> partitions) {}

            @Override
            public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
                EVENTS.println("lost");
            }
        });
        while (true) {
            for (long start = System.nanoTime(); System.nanoTime() - start < 1e9; ) {
                consumer.poll(Duration.ofMillis(200)).forEach(Load::report);
            }
            try {
                consumer.commitSync();
                EVENTS.println("committed");
            } catch (BalsaException e) {
                System.err.println("A commit failed: " + e);
            }
        }
    }

    private static void work(Map<String, String> options, String topic) {
        var queue = new QueueConsumer(options, topic);
        EVENTS.println("ready");
        QueueHandler handler = new QueueHandler() {
            @Override
            public void handle(Delivery delivery) {
                report(delivery.record());
            }

            @Override
            public void onLockLost(Delivery delivery, BalsaException cause) {
                EVENTS.println("lost");
            }
        };
        queue.work(HANDLERS, handler).await();
    }

    private static void report(ConsumerRecord<byte[], byte[]> record) {
        String number = new String(record.value(), 0, DIGITS, StandardCharsets.UTF_8);
        EVENTS.println("record " + record.partition() + " " + record.offset() + " " + number);
    }
}
