package example;

import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;

/** Places orders. Bug: without idempotence, a retry writes an order twice. */
final class Shop implements AutoCloseable {
    private final Producer<String, String> producer;

    Shop(String bootstrap) {
        producer = Clients.producer(bootstrap, "shop", Map.of("enable.idempotence", Clients.FIXED));
    }

    void place(String order) throws ExecutionException, InterruptedException {
        producer.send(new ProducerRecord<>("orders", order)).get();
    }

    @Override
    public void close() {
        producer.close();
    }
}
