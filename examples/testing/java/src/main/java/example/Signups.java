package example;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Registers users. Bug: it confirms a signup after flush, which also returns if the send has failed. */
final class Signups implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Signups.class);

    private final Producer<String, String> producer;
    private final List<String> confirmed = new ArrayList<>();

    Signups(String bootstrap) {
        producer = Clients.producer(bootstrap, "signups", Map.of());
    }

    void register(String user) throws InterruptedException {
        Future<?> result = producer.send(new ProducerRecord<>("signups", user));
        producer.flush();
        try {
            if (Clients.FIXED) {
                result.get();
            }
            confirmed.add(user);
        } catch (ExecutionException e) {
            LOG.warn("Rejected the signup of {}: {}", user, e.getMessage());
        }
    }

    List<String> confirmed() {
        return confirmed;
    }

    @Override
    public void close() {
        producer.close();
    }
}
