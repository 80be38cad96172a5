package dev.balsa.bench.compare;

import dev.balsa.bench.cluster.NatsCluster;
import dev.balsa.cli.perf.RecordSink;
import io.nats.client.Connection;
import io.nats.client.JetStream;
import io.nats.client.Nats;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Publishes round-robin to the streams with the NATS Java client. Not thread-safe. */
final class NatsSink implements RecordSink {
    /** Below the client's queue limit, at which it rejects publishes. */
    private static final int MAX_IN_FLIGHT = 4_000;

    private final Connection connection;
    private final JetStream streams;
    private final String topic;
    private final int partitions;
    private final Acknowledgements acknowledgements;
    private final Semaphore permits = new Semaphore(MAX_IN_FLIGHT);
    private int next;

    NatsSink(String bootstrap, String topic, int partitions, Acknowledgements acknowledgements)
            throws IOException, InterruptedException {
        this.topic = topic;
        this.partitions = partitions;
        this.acknowledgements = acknowledgements;
        this.connection = Nats.connect(bootstrap);
        this.streams = connection.jetStream();
    }

    @Override
    public void send(byte @Nullable [] key, byte[] value, long dueNanos) {
        permits.acquireUninterruptibly();
        next = (next + 1) % partitions;
        var _ = streams.publishAsync(NatsCluster.subject(topic, next), value).whenComplete((stored, failure) -> {
            acknowledgements.onCompletion(dueNanos, value.length, failure == null ? null : new IOException(failure));
            permits.release();
        });
    }

    @Override
    public void close(Duration timeout) {
        try {
            // Publishes that are still unacknowledged fail when the connection closes.
            boolean _ = permits.tryAcquire(MAX_IN_FLIGHT, timeout.toMillis(), TimeUnit.MILLISECONDS);
            connection.close();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
