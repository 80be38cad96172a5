import dev.balsa.client.TopicPartition;
import dev.balsa.client.consumer.BalsaConsumer;
import dev.balsa.client.consumer.Consumer;
import dev.balsa.client.producer.BalsaProducer;
import dev.balsa.client.producer.EndOffsetMismatchException;
import dev.balsa.client.producer.Producer;
import dev.balsa.client.producer.ProducerRecord;
import dev.balsa.client.serialization.StringDeserializer;
import dev.balsa.client.serialization.StringSerializer;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/**
 * An account whose balance is the sum of the events in one partition. Four tellers withdraw at once, without a lock,
 * and never overdraw it: an event is appended only if its teller has seen all earlier ones.
 */
public final class EventSourcedAccount implements AutoCloseable {
    private static final int TELLERS = 4;

    private final TopicPartition events;
    private final Producer<String, String> producer;
    private final Consumer<String, String> consumer;
    private long balance;

    EventSourcedAccount(String bootstrap, String topic) {
        Map<String, String> options = Map.of("bootstrap.servers", bootstrap);
        events = new TopicPartition(topic, 0);
        producer = new BalsaProducer<>(options, new StringSerializer(), new StringSerializer());
        consumer = new BalsaConsumer<>(options, new StringDeserializer(), new StringDeserializer());
        consumer.assign(List.of(events));
        consumer.seek(events, 0);
    }

    /** Deposits a positive amount or withdraws a negative one. Returns false if the balance is too low. */
    boolean book(long amount) {
        replayTo(consumer.endOffsets(List.of(events)).get(events));
        while (balance + amount >= 0) {
            var event = new ProducerRecord<String, String>(events.topic(), Long.toString(amount));
            try {
                producer.append(events.topic(), events.partition(), List.of(event), consumer.position(events));
                return true;
            } catch (EndOffsetMismatchException e) {
                // Another teller was faster. Nothing was written, so apply its events and decide again.
                replayTo(e.endOffset());
            }
        }
        return false;
    }

    private void replayTo(long endOffset) {
        while (consumer.position(events) < endOffset) {
            consumer.poll(Duration.ofSeconds(1)).forEach(event -> balance += Long.parseLong(event.value()));
        }
    }

    @Override
    public void close() {
        producer.close();
        consumer.close();
    }

    public static void main(String[] args) throws Exception {
        try (var account = new EventSourcedAccount(args[0], args[1])) {
            account.book(100);
        }
        Callable<Integer> teller = () -> {
            try (var account = new EventSourcedAccount(args[0], args[1])) {
                int withdrawn = 0;
                while (account.book(-5)) {
                    withdrawn += 5;
                }
                return withdrawn;
            }
        };
        ExecutorService threads = Executors.newFixedThreadPool(TELLERS);
        List<Future<Integer>> results = threads.invokeAll(Collections.nCopies(TELLERS, teller));
        threads.shutdown();
        int total = 0;
        for (Future<Integer> withdrawn : results) {
            total += withdrawn.get();
        }
        if (total != 100) {
            throw new IllegalStateException("deposited 100, but withdrew " + total);
        }
        System.out.println(TELLERS + " tellers withdrew exactly the 100 that were deposited");
    }
}
