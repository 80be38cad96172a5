package dev.balsa.cli.perf;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** Produces and consumes in one process, so that end-to-end latency is measured on a single clock. */
public final class EndToEndLoad {
    /** Name of the latency from a record's scheduled send time until a poll returns it. */
    public static final String CONSUMED = "consumed";

    private static final Duration POLL = Duration.ofMillis(100);

    private final ProduceLoad load;
    private final Meter meter;

    /** @param meter measures {@link ProduceLoad#ACKNOWLEDGED} and {@link #CONSUMED} */
    public EndToEndLoad(Workload workload, Meter meter) {
        this.load = new ProduceLoad(workload, meter, true);
        this.meter = meter;
    }

    /** The callback to construct the sink with. */
    public RecordSink.Acknowledgements acknowledgements() {
        return load.acknowledgements();
    }

    /** Runs the load to completion, then closes the sink and the source. */
    public void run(RecordSink sink, RecordSource source) throws InterruptedException {
        AtomicBoolean stopped = new AtomicBoolean();
        AtomicReference<@Nullable RuntimeException> failure = new AtomicReference<>();
        Thread reader = new Thread(
                () -> {
                    try (source) {
                        while (!stopped.get()) {
                            source.poll(POLL, this::onRecord);
                        }
                    } catch (RuntimeException e) {
                        failure.set(e);
                    }
                },
                "perf-consumer");
        reader.start();
        try {
            load.run(sink);
        } finally {
            stopped.set(true);
            reader.join();
        }
        RuntimeException failed = failure.get();
        if (failed != null) {
            throw failed;
        }
    }

    private void onRecord(int keyBytes, byte[] value) {
        Long dueNanos = ProduceLoad.stamp(value);
        if (dueNanos != null) {
            meter.latency(CONSUMED, dueNanos, System.nanoTime());
        }
    }
}
