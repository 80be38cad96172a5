package dev.balsa.cli.records;

import dev.balsa.cli.ErrorMapper;
import dev.balsa.cli.Json;
import dev.balsa.cli.Terminal;
import dev.balsa.client.producer.Callback;
import dev.balsa.client.producer.RecordMetadata;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** Counts sent and acknowledged records and reports progress. Callbacks run on the producer's thread. */
final class ProduceProgress implements Callback {
    private static final long REPORT_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final Terminal terminal;
    private final long beganNanos = System.nanoTime();
    private final AtomicLong acknowledged = new AtomicLong();
    private final AtomicReference<@Nullable Exception> failure = new AtomicReference<>();
    private long sentRecords;
    private long sentBytes;
    private long nextReportNanos = beganNanos + REPORT_NANOS;

    ProduceProgress(Terminal terminal) {
        this.terminal = terminal;
    }

    void sent(int bytes) {
        sentRecords++;
        sentBytes += bytes;
        // This runs for every line, so read the clock only occasionally.
        if ((sentRecords & 0xfff) == 0 && System.nanoTime() - nextReportNanos > 0) {
            nextReportNanos = System.nanoTime() + REPORT_NANOS;
            terminal.progress(acknowledged.get() + " of " + sentRecords + " records acknowledged");
        }
    }

    boolean hasFailed() {
        return failure.get() != null;
    }

    @Override
    public void onCompletion(RecordMetadata metadata, @Nullable Exception problem) {
        if (problem == null) {
            acknowledged.incrementAndGet();
        } else {
            failure.compareAndSet(null, problem);
        }
    }

    /** Prints the summary, or throws the first failure. */
    void finish(String acks) {
        double seconds = (System.nanoTime() - beganNanos) / 1e9;
        Exception problem = failure.get();
        if (problem != null) {
            terminal.progress(
                    acknowledged.get() + " of " + sentRecords + " records were acknowledged before this error:");
            throw ErrorMapper.of(problem);
        }
        terminal.result(Json.of("records", acknowledged.get(), "input_bytes", sentBytes, "acks", acks));
        terminal.progress(String.format(
                Locale.ROOT,
                "%d records, %.1f MB in %.1f s: %.0f records/s, %.1f MB/s; %s",
                acknowledged.get(),
                sentBytes / 1e6,
                seconds,
                acknowledged.get() / seconds,
                sentBytes / 1e6 / seconds,
                level(acks)));
    }

    private static String level(String acks) {
        return switch (acks) {
            case "0" -> "accepted by the brokers, no durability guarantee (acks=0)";
            case "1" -> "on the leaders' disks (acks=1)";
            default -> "committed, on the disks of a majority (acks=all)";
        };
    }
}
