package example;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.common.errors.InterruptException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A service that consumes on its own thread, and that a test can crash and start again. */
abstract class Worker implements AutoCloseable {
    static final Duration POLL_TIMEOUT = Duration.ofMillis(100);

    private static final Logger LOG = LoggerFactory.getLogger(Worker.class);

    final String bootstrap;
    private final String name;
    private Runnable interrupt = () -> {};
    private CompletableFuture<Void> ended = CompletableFuture.completedFuture(null);

    Worker(String bootstrap, String name) {
        this.bootstrap = bootstrap;
        this.name = name;
    }

    /** Consumes until the thread is interrupted. */
    abstract void consume(Consumer<String, String> consumer);

    final void start() {
        ended = CompletableFuture.runAsync(this::run, task -> {
            Thread thread = new Thread(task, name);
            interrupt = thread::interrupt;
            thread.start();
        });
    }

    /** Ends the service in the middle of its current Kafka call, as the death of its process would. */
    final void crash() {
        interrupt.run();
        ended.join();
    }

    @Override
    public final void close() {
        crash();
    }

    private void run() {
        Consumer<String, String> consumer = Clients.consumer(bootstrap, name);
        try {
            consume(consumer);
        } catch (InterruptException e) {
            LOG.info("{} has crashed", name);
        } finally {
            // Closing fails on an interrupted thread.
            Thread.interrupted();
            consumer.close(Duration.ZERO);
        }
    }
}
