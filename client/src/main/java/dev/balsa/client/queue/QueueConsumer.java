package dev.balsa.client.queue;

import dev.balsa.client.BalsaException;
import dev.balsa.client.InterruptedClientException;
import dev.balsa.client.config.ConfigException;
import dev.balsa.client.config.OptionValues;
import dev.balsa.client.net.ChannelFactory;
import dev.balsa.client.net.ClientClock;
import dev.balsa.client.net.ClientSecurity;
import dev.balsa.client.net.NettyChannelFactory;
import dev.balsa.client.net.Timeouts;
import dev.balsa.common.net.Backoff;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Consumes one topic as a queue of a share group. Each record is locked for one consumer until it is acknowledged or
 * its lock expires. The first receive creates the queue. Thread-safe.
 *
 * <pre>{@code
 * try (QueueConsumer queue = new QueueConsumer(Map.of("bootstrap.servers", servers, "group.id", "mailers"), "emails");
 *         QueueWorker worker = queue.work(16, delivery -> send(delivery.record().value()))) {
 *     worker.await();
 * }
 * }</pre>
 */
public final class QueueConsumer implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(QueueConsumer.class);
    private static final int MAX_INBOUND_BYTES = 128 << 20;
    private static final int MAX_RECORDS = 10_000;
    private static final int MAX_CONCURRENCY = 1_000;

    /** Bounds the time that a long wait spends on a frozen broker. */
    private static final int MAX_WAIT_MS = 5_000;

    private final QueueCalls calls;
    private final long apiTimeoutMs;
    private final Backoff backoff = new Backoff(50, 1_000, new Random());
    private final CountDownLatch closed = new CountDownLatch(1);

    /**
     * Creates a consumer, which connects on first use.
     *
     * @param options see {@link QueueConsumerConfig}
     * @throws ConfigException if they are invalid
     */
    public QueueConsumer(Map<?, ?> options, String topic) {
        this(
                options,
                topic,
                new NettyChannelFactory(
                        MAX_INBOUND_BYTES,
                        ClientSecurity.of(options),
                        options.get(QueueConsumerConfig.CLIENT_ID_CONFIG)));
    }

    QueueConsumer(Map<?, ?> options, String topic, ChannelFactory factory) {
        OptionValues values = QueueConsumerConfig.TABLE.read(options);
        values.logWarnings(LOG);
        this.calls = new QueueCalls(values, topic, factory);
        this.apiTimeoutMs = values.longValue(QueueConsumerConfig.DEFAULT_API_TIMEOUT_MS_CONFIG);
    }

    /**
     * Locks and returns available records. Their locks are not renewed automatically.
     *
     * @param maxRecords 1 to 10,000
     * @param wait how long to wait for the first record
     * @throws BalsaException on a permanent error, or if errors last for {@code default.api.timeout.ms}
     */
    public List<Delivery> receive(int maxRecords, Duration wait) {
        checkRange("maxRecords", maxRecords, 1, MAX_RECORDS);
        long untilMs = nowMs() + Timeouts.toMillis(wait);
        List<Delivery> deliveries;
        do {
            deliveries = receiveWithRetries(maxRecords, untilMs);
        } while (deliveries.isEmpty() && nowMs() < untilMs);
        return deliveries;
    }

    private List<Delivery> receiveWithRetries(int maxRecords, long untilMs) {
        long deadlineMs = nowMs() + apiTimeoutMs;
        for (int attempt = 1; ; attempt++) {
            try {
                int waitMs = (int) Math.max(0, Math.min(MAX_WAIT_MS, untilMs - nowMs()));
                return calls.receive(maxRecords, waitMs, /* concurrent= */ false).stream()
                        .map(QueueCalls.Received::delivery)
                        .toList();
            } catch (BalsaException e) {
                if (!QueueCalls.shouldRetry(e) || !backOff(attempt, deadlineMs)) {
                    throw e;
                }
            }
        }
    }

    /**
     * Commits one acknowledgement, with retries for {@code default.api.timeout.ms}.
     *
     * @throws BalsaException if it fails, with {@code STALE_RECEIPT} if the delivery no longer holds its record
     */
    public void acknowledge(Acknowledgement acknowledgement) {
        Optional<BalsaException> error = acknowledge(List.of(acknowledgement)).get(0);
        if (error.isPresent()) {
            throw error.get();
        }
    }

    /**
     * Commits any number of acknowledgements, each of which succeeds or fails on its own.
     *
     * @return the error of each, in order; empty for those that succeeded
     */
    public List<Optional<BalsaException>> acknowledge(List<Acknowledgement> acknowledgements) {
        long deadlineMs = nowMs() + apiTimeoutMs;
        List<Optional<BalsaException>> errors =
                new ArrayList<>(Collections.nCopies(acknowledgements.size(), Optional.empty()));
        List<Integer> open = IntStream.range(0, errors.size()).boxed().toList();
        for (int failures = 0; !open.isEmpty() && (failures == 0 || backOff(failures, deadlineMs)); failures++) {
            var results = calls.acknowledge(
                            open.stream().map(acknowledgements::get).toList())
                    .errors()
                    .iterator();
            open.forEach(index -> errors.set(index, results.next()));
            open = open.stream()
                    .filter(index ->
                            errors.get(index).filter(QueueCalls::shouldRetry).isPresent())
                    .toList();
        }
        return List.copyOf(errors);
    }

    /**
     * Starts a worker. Close it before this consumer.
     *
     * @param concurrency the number of threads that run the handler, 1 to 1,000
     */
    public QueueWorker work(int concurrency, QueueHandler handler) {
        checkRange("concurrency", concurrency, 1, MAX_CONCURRENCY);
        QueueWorker worker = new QueueWorker(
                calls, new HeldRecords(concurrency, apiTimeoutMs), backoff, Objects.requireNonNull(handler));
        worker.start(concurrency);
        return worker;
    }

    /** Disconnects. Records that are not acknowledged are delivered again when their locks expire. */
    @Override
    public void close() {
        calls.close();
        closed.countDown();
    }

    /** Returns whether another attempt may follow. */
    private boolean backOff(int failures, long deadlineMs) {
        long delayMs = backoff.delayMs(failures);
        try {
            return nowMs() + delayMs < deadlineMs && !closed.await(delayMs, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            throw new InterruptedClientException("interrupted during retry backoff", e);
        }
    }

    private static void checkRange(String name, int value, int min, int max) {
        if (value < min || value > max) {
            throw new IllegalArgumentException(name + " is " + value + "; use " + min + " to " + max);
        }
    }

    private static long nowMs() {
        return ClientClock.SYSTEM.nowMs();
    }
}
