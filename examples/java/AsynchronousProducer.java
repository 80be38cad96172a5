import dev.balsa.client.BalsaException;
import dev.balsa.client.producer.BalsaProducer;
import dev.balsa.client.producer.ProducerRecord;
import dev.balsa.client.serialization.StringSerializer;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;

/** Sends asynchronously and handles each result in a callback. */
public final class AsynchronousProducer {
    public static void main(String[] args) {
        Map<String, String> options = Map.of("bootstrap.servers", args[0]);
        AtomicInteger written = new AtomicInteger();
        try (var producer = new BalsaProducer<>(options, new StringSerializer(), new StringSerializer())) {
            for (int i = 0; i < 100; i++) {
                producer.send(new ProducerRecord<>(args[1], "key-" + i % 10, "asynchronous " + i), (metadata, failure) -> {
                    // Callbacks run on the sender thread, so keep them short.
                    if (failure == null) {
                        written.incrementAndGet();
                    } else if (failure instanceof BalsaException e && e.definitelyNotWritten()) {
                        System.err.println("not written: " + failure);
                    } else {
                        System.err.println("perhaps written: " + failure);
                    }
                });
            }
            producer.flush();
        }
        System.out.println("wrote " + written + " records");
    }
}
