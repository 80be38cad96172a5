package dev.balsa.bench.paired;

import dev.balsa.bench.cluster.Client;
import dev.balsa.bench.runner.Await;
import dev.balsa.cli.perf.RecordSource;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;
import org.jspecify.annotations.Nullable;

/** Writes one record at a time to the partitions in turn, and measures the latency of each from its send call. */
final class SingleWrites implements SlicedLoad {
    private static final String ACK = "Ack";
    private static final String END_TO_END = "Produce to consume";

    private final LoadTarget target;
    private final int records;
    private final int perSecond;
    private final Client.Producer producer;
    private final byte[] template;
    private final @Nullable Thread consumer;
    private final Recorder acks = new Recorder(Slice.HISTOGRAM_DIGITS);
    private final Recorder deliveries = new Recorder(Slice.HISTOGRAM_DIGITS);
    private volatile Completions delivered = new Completions(0);
    private volatile boolean isClosed;

    /**
     * @param perSecond 0 to send each record once the previous one is acknowledged and, with a consumer, delivered
     * @param hasConsumer requires a {@code perSecond} of 0
     */
    SingleWrites(LoadTarget target, int records, int perSecond, boolean hasConsumer) {
        this.target = target;
        this.records = records;
        this.perSecond = perSecond;
        this.producer = target.producer(0);
        this.template = target.newValue();
        if (hasConsumer) {
            RecordSource source = target.source(true);
            consumer = Thread.ofPlatform().name("bench-consumer").start(() -> consume(source));
        } else {
            consumer = null;
        }
    }

    private void consume(RecordSource source) {
        try (source) {
            while (!isClosed) {
                source.poll(Duration.ofSeconds(1), (_, value) -> {
                    deliveries.recordValue(microsSince(ByteBuffer.wrap(value).getLong()));
                    delivered.accept(null);
                });
            }
        } catch (RuntimeException e) {
            delivered.accept(e);
        }
    }

    @Override
    public Slice.Work runSlice() throws Exception {
        Completions acknowledged = new Completions(records);
        long startNanos = System.nanoTime();
        for (int i = 0; i < records; i++) {
            if (perSecond > 0) {
                LockSupport.parkNanos(startNanos + TimeUnit.SECONDS.toNanos(i) / perSecond - System.nanoTime());
                send(i, acknowledged);
            } else {
                Completions one = new Completions(consumer == null ? 1 : 2);
                delivered = one;
                send(i, one);
                one.await();
                acknowledged.accept(null);
            }
        }
        acknowledged.await();
        double seconds = Await.secondsSince(startNanos);
        Histogram ack = acks.getIntervalHistogram().copy();
        if (consumer == null) {
            return new Slice.Work(records, seconds, Map.of(ACK, ack));
        }
        return new Slice.Work(
                records,
                seconds,
                Map.of(ACK, ack, END_TO_END, deliveries.getIntervalHistogram().copy()));
    }

    private void send(int number, Completions acknowledged) {
        byte[] value = template.clone();
        long sentNanos = System.nanoTime();
        ByteBuffer.wrap(value).putLong(sentNanos);
        producer.send(target.topic(), number % target.partitions(), null, value, failure -> {
            acks.recordValue(microsSince(sentNanos));
            acknowledged.accept(failure);
        });
    }

    private static long microsSince(long startNanos) {
        return TimeUnit.NANOSECONDS.toMicros(System.nanoTime() - startNanos);
    }

    @Override
    public void close() {
        isClosed = true;
        producer.close();
        if (consumer != null) {
            Await.until("the end of the consumer", () -> !consumer.isAlive());
        }
    }
}
