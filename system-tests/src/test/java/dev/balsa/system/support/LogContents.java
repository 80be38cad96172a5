package dev.balsa.system.support;

import dev.balsa.client.TopicPartition;
import dev.balsa.client.consumer.BalsaConsumer;
import dev.balsa.client.consumer.ConsumerRecord;
import dev.balsa.client.serialization.StringDeserializer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * Reads and verifies all records of a topic written by a {@link KeyedLoad}. After validating a record's value, it keeps
 * only the key and sequence number.
 */
public final class LogContents {
    private static final int MAX_FINDINGS = 20;
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final List<Records> partitions;
    private final List<String> findings = new ArrayList<>();

    /** One partition's records by offset. */
    private static final class Records {
        private int[] keys = new int[1 << 12];
        private int[] numbers = new int[1 << 12];
        private int count;

        void add(int key, int number) {
            if (count == keys.length) {
                keys = Arrays.copyOf(keys, 2 * count);
                numbers = Arrays.copyOf(numbers, 2 * count);
            }
            keys[count] = key;
            numbers[count++] = number;
        }
    }

    private LogContents(int partitions) {
        this.partitions = IntStream.range(0, partitions)
                .mapToObj(partition -> new Records())
                .toList();
    }

    /**
     * @throws AssertionError if an offset is missing, a record is not one of the load's, or the read stalls
     */
    public static LogContents read(String bootstrap, String topic, int partitions) {
        LogContents contents = new LogContents(partitions);
        List<TopicPartition> all = IntStream.range(0, partitions)
                .mapToObj(partition -> new TopicPartition(topic, partition))
                .toList();
        Map<String, String> options = Map.of("bootstrap.servers", bootstrap, "auto.offset.reset", "none");
        try (BalsaConsumer<String, String> consumer =
                new BalsaConsumer<>(options, new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(all);
            consumer.seekToBeginning(all);
            Map<TopicPartition, Long> ends = consumer.endOffsets(all);
            long deadlineNanos = System.nanoTime() + TIMEOUT.toNanos();
            while (!ends.entrySet().stream().allMatch(end -> consumer.position(end.getKey()) >= end.getValue())) {
                if (System.nanoTime() - deadlineNanos > 0) {
                    throw new AssertionError("no record arrived for " + TIMEOUT.toSeconds() + " s at the positions "
                            + all.stream().map(consumer::position).toList() + "; the ends are " + ends);
                }
                // An unthrottled load can have written millions of records, so only a stall is a timeout.
                for (ConsumerRecord<String, String> record : consumer.poll(Duration.ofMillis(200))) {
                    contents.addRecord(record);
                    deadlineNanos = System.nanoTime() + TIMEOUT.toNanos();
                }
            }
        }
        return contents;
    }

    private void addRecord(ConsumerRecord<String, String> record) {
        Records stored = partitions.get(record.partition());
        if (record.offset() != stored.count) {
            throw new AssertionError("partition " + record.partition() + " gave offset " + record.offset() + " after "
                    + stored.count + " records");
        }
        String value = String.valueOf(record.value());
        String[] parts = value.split(":", 3);
        int key = Integer.parseInt(parts[0]);
        int number = Integer.parseInt(parts[1]);
        if (!value.equals(KeyedLoad.value(key, number))) {
            throw new AssertionError("partition " + record.partition() + " holds at " + record.offset()
                    + " a value that was never sent: " + value);
        }
        stored.add(key, number);
    }

    public long size() {
        return partitions.stream().mapToLong(records -> records.count).sum();
    }

    /**
     * Returns the violations: records missing from their acknowledged offset, duplicates, and non-consecutive sequence
     * numbers of a key.
     */
    public List<String> violations(Acknowledgements load) {
        for (int key = 0; key < load.keys(); key++) {
            checkAcknowledged(load, key);
        }
        for (int partition = 0; partition < partitions.size(); partition++) {
            checkOrder(load, partition);
        }
        return List.copyOf(findings);
    }

    private void checkAcknowledged(Acknowledgements load, int key) {
        int partition = load.partitionOf(key);
        Records stored = partitions.get(partition);
        long[] offsets = load.acknowledgedOffsets(key);
        for (int number = 0; number < offsets.length; number++) {
            int offset = (int) offsets[number];
            if (offset >= stored.count) {
                report("lost: " + describe(key, number, partition, offset) + ", the log ends at " + stored.count);
            } else if (offset >= 0 && (stored.keys[offset] != key || stored.numbers[offset] != number)) {
                report("overwritten: " + describe(key, number, partition, offset) + ", found key " + stored.keys[offset]
                        + " number " + stored.numbers[offset]);
            }
        }
    }

    private static String describe(int key, int number, int partition, int offset) {
        return "key " + key + " number " + number + ", acknowledged at " + partition + "/" + offset;
    }

    /** Each key's sequence must be 0, 1, 2, ... in offset order, which rules out gaps, duplicates and reordering. */
    private void checkOrder(Acknowledgements load, int partition) {
        Records stored = partitions.get(partition);
        int[] next = new int[load.keys()];
        for (int offset = 0; offset < stored.count; offset++) {
            int key = stored.keys[offset];
            int number = stored.numbers[offset];
            if (number != next[key]) {
                report((number < next[key] ? "duplicated or out of order: " : "gap before: ") + "key " + key
                        + " number " + number + " at " + partition + "/" + offset + ", expected number " + next[key]);
            }
            next[key] = number + 1;
        }
    }

    private void report(String finding) {
        if (findings.size() < MAX_FINDINGS) {
            findings.add(finding);
        }
    }
}
