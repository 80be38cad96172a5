package example;

import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;

/** Records payments. Bug: with acks=1, the leader acknowledges a payment that no other broker has. */
final class Payments implements AutoCloseable {
    private final Producer<String, String> producer;

    Payments(String bootstrap) {
        producer = Clients.producer(bootstrap, "payments", Map.of("acks", Clients.FIXED ? "all" : "1"));
    }

    void pay(String payment) throws ExecutionException, InterruptedException {
        producer.send(new ProducerRecord<>("payments", payment)).get();
    }

    @Override
    public void close() {
        producer.close();
    }
}
