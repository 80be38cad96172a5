package dev.balsa.cli.perf;

import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** Consumes records as fast as possible. */
public final class ConsumeLoad {
    private static final Duration POLL = Duration.ofMillis(500);
    private static final long IDLE_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(30);

    private final Meter meter;
    private final long records;
    private final long warmUpRecords;
    private long seen;

    /**
     * Creates a load that consumes {@code records} records.
     *
     * @param warmUpRecords how many of them are consumed before measurement starts
     */
    public ConsumeLoad(Meter meter, long records, long warmUpRecords) {
        this.meter = meter;
        this.records = records;
        this.warmUpRecords = warmUpRecords;
    }

    /**
     * Runs the load to completion.
     *
     * @return false if no record arrived for 30 seconds
     */
    public boolean run(RecordSource source) {
        long lastRecordNanos = System.nanoTime();
        while (seen < records) {
            if (!meter.isMeasuring() && seen >= warmUpRecords) {
                meter.begin(System.nanoTime());
            }
            long before = seen;
            source.poll(POLL, (keyBytes, value) -> {
                seen++;
                meter.count(keyBytes + value.length);
            });
            long nowNanos = System.nanoTime();
            meter.showProgress(nowNanos);
            if (seen > before) {
                lastRecordNanos = nowNanos;
            } else if (nowNanos - lastRecordNanos > IDLE_TIMEOUT_NANOS) {
                break;
            }
        }
        meter.end(System.nanoTime());
        return seen >= records;
    }
}
