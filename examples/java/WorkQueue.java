import dev.balsa.client.queue.Delivery;
import dev.balsa.client.queue.QueueConsumer;
import dev.balsa.client.queue.QueueWorker;
import dev.balsa.client.queue.RejectException;
import dev.balsa.client.queue.RetryAfterException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

/** Processes a topic as a queue, with more threads than partitions. A record that fails does not hold up the others. */
public final class WorkQueue {
    public static void main(String[] args) {
        var options = Map.of("bootstrap.servers", args[0], "group.id", "workers", "auto.offset.reset", "earliest");
        AtomicInteger processed = new AtomicInteger();
        CompletableFuture<Void> enough = new CompletableFuture<>();
        try (QueueConsumer queue = new QueueConsumer(options, args[1]);
                QueueWorker worker = queue.work(16, delivery -> {
                    process(delivery);
                    if (processed.incrementAndGet() == Integer.parseInt(args[2])) {
                        enough.complete(null);
                    }
                })) {
            // A service would close the worker in a shutdown hook instead.
            enough.thenRun(worker::stop);
            worker.await();
        }
        System.out.println("processed " + processed + " records");
    }

    /** Returning accepts the record. After an unexpected exception, it is retried with the group's backoff. */
    private static void process(Delivery delivery) {
        if (delivery.record().value() == null) {
            throw new RejectException("the job is empty");
        }
        if (delivery.record().offset() % 50 == 0 && delivery.deliveryCount() == 1) {
            throw new RetryAfterException(Duration.ofMillis(200), "the mail server is busy");
        }
    }
}
