package dev.balsa.cli.records;

import dev.balsa.client.TopicPartition;
import dev.balsa.client.consumer.BalsaConsumer;
import dev.balsa.client.consumer.CommitFailedException;
import dev.balsa.client.consumer.ConsumerRecord;
import dev.balsa.client.consumer.ConsumerRecords;
import dev.balsa.client.consumer.OffsetAndMetadata;
import dev.balsa.client.consumer.WakeupException;
import dev.balsa.client.serialization.ByteArrayDeserializer;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** Consumes as a group member, prints the records and commits their offsets. */
final class GroupConsumer {
    private static final Duration POLL = Duration.ofMillis(500);
    private static final long POLL_RECORDS = 500;
    private static final long LEAVE_TIMEOUT_SECONDS = 5;

    private GroupConsumer() {}

    /** Returns the number of records printed: {@code maxRecords}, or fewer if the process is shut down. */
    static long run(Map<String, String> options, List<String> topics, RecordPrinter out, long maxRecords)
            throws IOException {
        Map<String, String> all = new HashMap<>(options);
        all.put("max.poll.records", Long.toString(Math.max(1, Math.min(maxRecords, POLL_RECORDS))));
        CountDownLatch left = new CountDownLatch(1);
        try (BalsaConsumer<byte[], byte[]> consumer =
                new BalsaConsumer<>(all, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            leaveAtExit(consumer, left);
            consumer.subscribe(topics);
            return copy(consumer, out, maxRecords);
        } finally {
            left.countDown();
        }
    }

    /** Leaves the group on shutdown, so that the rebalance need not wait for the session timeout. */
    private static void leaveAtExit(BalsaConsumer<byte[], byte[]> consumer, CountDownLatch left) {
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            consumer.wakeup();
            try {
                left.await(LEAVE_TIMEOUT_SECONDS, TimeUnit.SECONDS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }));
    }

    private static long copy(BalsaConsumer<byte[], byte[]> consumer, RecordPrinter out, long maxRecords)
            throws IOException {

        long written = 0;
        try {
            while (written < maxRecords) {
                Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
                ConsumerRecords<byte[], byte[]> records = consumer.poll(POLL);
                boolean printsAll = records.count() <= maxRecords - written;
                for (ConsumerRecord<byte[], byte[]> record : records) {
                    if (written < maxRecords) {
                        out.print(record);
                        written++;
                        offsets.put(
                                new TopicPartition(record.topic(), record.partition()),
                                new OffsetAndMetadata(record.offset() + 1));
                    }
                }
                out.flush();
                if (printsAll) {
                    // These also pass aborted records, so that the group's lag reaches zero.
                    offsets.putAll(records.nextOffsets());
                }
                if (!offsets.isEmpty()) {
                    commit(consumer, offsets);
                }
            }
        } catch (WakeupException e) {
            // Shutting down; printed records that were not committed will be redelivered.
            out.flush();
        }
        return written;
    }

    private static void commit(BalsaConsumer<byte[], byte[]> consumer, Map<TopicPartition, OffsetAndMetadata> offsets) {
        try {
            consumer.commitSync(offsets);
        } catch (CommitFailedException e) {
            // The partitions were reassigned meanwhile; their new owner consumes these records again.
        }
    }
}
