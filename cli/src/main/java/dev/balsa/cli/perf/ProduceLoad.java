package dev.balsa.cli.perf;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.SplittableRandom;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Produces records at a fixed or unlimited rate. A fixed rate is open-loop: scheduled send times do not shift when the
 * cluster or the sender lags.
 */
public final class ProduceLoad {
    /** Name of the acknowledgement latency. */
    public static final String ACKNOWLEDGED = "acknowledged";

    private static final int CHECK_EVERY = 256;
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(60);

    private final Workload workload;
    private final Meter meter;
    private final boolean stamped;
    private final Payloads payloads;
    private final byte[][] keys;
    private final SplittableRandom random;

    /** @param stamped whether each value starts with its scheduled send time in nanoseconds */
    public ProduceLoad(Workload workload, Meter meter, boolean stamped) {
        this.workload = workload;
        this.meter = meter;
        this.stamped = stamped;
        this.payloads = new Payloads(workload.payload(), workload.recordBytes(), workload.seed());
        this.random = new SplittableRandom(workload.seed());
        this.keys = new byte[workload.keys()][];
        for (int i = 0; i < keys.length; i++) {
            keys[i] = ("key-" + i).getBytes(StandardCharsets.US_ASCII);
        }
    }

    /** The callback to construct the sink with. */
    public RecordSink.Acknowledgements acknowledgements() {
        return (dueNanos, sizeBytes, failure) -> {
            if (failure == null) {
                meter.count(sizeBytes);
                meter.latency(ACKNOWLEDGED, dueNanos, System.nanoTime());
            } else {
                meter.failed(failure);
            }
        };
    }

    /** Runs the load and closes the sink. With a record limit, measurement continues until the last acknowledgement. */
    public void run(RecordSink sink) {
        long startNanos = System.nanoTime();
        long measuredFromNanos = startNanos + workload.warmUp().toNanos();
        long endNanos = measuredFromNanos + workload.duration().toNanos();
        long left = workload.records();
        for (long record = 0; left > 0; record++) {
            long dueNanos = awaitDue(record, startNanos);
            if (dueNanos - endNanos >= 0) {
                break;
            }
            // A send may block for a long time, so check for the end of the warm-up on every record.
            boolean begins = !meter.isMeasuring() && dueNanos - measuredFromNanos >= 0;
            if (begins || record % CHECK_EVERY == 0 || workload.perSecond() > 0) {
                if (meter.firstFailure() != null) {
                    break;
                }
                updateMeter(dueNanos, measuredFromNanos);
            }
            byte[] key = keys.length == 0 ? null : keys[random.nextInt(keys.length)];
            sink.send(key, value(record, dueNanos), dueNanos);
            left -= meter.isMeasuring() ? 1 : 0;
        }
        if (left > 0) {
            meter.end(System.nanoTime());
        }
        sink.close(CLOSE_TIMEOUT);
        meter.end(System.nanoTime());
    }

    private void updateMeter(long dueNanos, long measuredFromNanos) {
        if (!meter.isMeasuring() && dueNanos - measuredFromNanos >= 0) {
            meter.begin(dueNanos);
        }
        meter.showProgress(System.nanoTime());
    }

    /** Waits for the record's scheduled send time and returns it; without a rate limit, that is now. */
    private long awaitDue(long record, long startNanos) {
        long nowNanos = System.nanoTime();
        if (workload.perSecond() <= 0) {
            return nowNanos;
        }
        long dueNanos = startNanos + (long) (record * (1e9 / workload.perSecond()));
        while (nowNanos - dueNanos < 0) {
            LockSupport.parkNanos(dueNanos - nowNanos);
            nowNanos = System.nanoTime();
        }
        return dueNanos;
    }

    private byte[] value(long record, long dueNanos) {
        byte[] value = payloads.get(record);
        if (!stamped) {
            return value;
        }
        byte[] copy = value.length >= Long.BYTES ? value.clone() : new byte[Long.BYTES];
        ByteBuffer.wrap(copy).putLong(dueNanos);
        return copy;
    }

    /** The scheduled send time stored in a value, or null if the value is too short. */
    static @Nullable Long stamp(byte[] value) {
        return value.length < Long.BYTES ? null : ByteBuffer.wrap(value).getLong();
    }
}
