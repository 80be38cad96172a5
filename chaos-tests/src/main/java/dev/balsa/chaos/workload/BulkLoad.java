package dev.balsa.chaos.workload;

import dev.balsa.broker.config.TopicOption;
import dev.balsa.chaos.history.AckLevel;
import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.client.TopicPartition;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * The topic of {@link LoadKind#BULK}, on which repairs and copies take as long as in production. Its records are large,
 * so that few of them fill a segment and the history can list them all.
 */
public record BulkLoad(WorkloadContext context, Bootstrap bootstrap) {
    /** Follows the name of the main topic. */
    public static final String SUFFIX = "-bulk";

    public static final int PARTITIONS = 2;

    /** The time to write or read one partition. Only a hang should exceed it, not a slow machine. */
    static final long TIMEOUT_NANOS = TimeUnit.MINUTES.toNanos(5);

    /** A full segment, and an active one that is 90% full. */
    private static final long PARTITION_BYTES = Long.parseLong(TopicOption.SEGMENT_BYTES.defaultText()) * 19 / 10;

    private static final Sender.Style FILLING = new Sender.Style(AckLevel.ALL, true, 64, RecordValue::encodeLarge);

    /** Enough for all records, at the 500 that a poll returns. */
    private static final int POLLS_PER_SCAN = 100;

    /** Blocks until each partition has {@link #PARTITION_BYTES}. */
    void fill() throws IOException {
        for (TopicPartition partition : context.partitions()) {
            long deadlineNanos = System.nanoTime() + TIMEOUT_NANOS;
            int process = context.processes().getAndIncrement();
            context.history().event(new HistoryEvent.Joined(process, LoadKind.BULK.text()));
            try (Sender sender = new Sender(process, context.withPartitions(List.of(partition)), bootstrap, FILLING)) {
                while (sender.writtenRecords() < PARTITION_BYTES / RecordValue.LARGE_BYTES) {
                    if (sender.needsReplacement() || System.nanoTime() - deadlineNanos > 0) {
                        throw new IOException("filling " + partition + " failed or timed out after "
                                + sender.writtenRecords() + " records; the history has the errors");
                    }
                    sender.act();
                }
            }
        }
    }

    /** Returns a reader that is replaced from time to time, so that old records are read throughout the run. */
    Client scanner(int process) {
        Reader reader = new Reader(process, context, bootstrap, false);
        return new Client() {
            private int polls;

            @Override
            public void act() {
                polls++;
                reader.act();
            }

            @Override
            public boolean needsReplacement() {
                return polls >= POLLS_PER_SCAN;
            }

            @Override
            public void close() {
                reader.close();
            }
        };
    }
}
