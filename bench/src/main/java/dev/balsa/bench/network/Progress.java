package dev.balsa.bench.network;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * Checks and sums up the events of one load program, which client/conformance/README.md describes. A topic has one
 * producer, which numbers the records of each partition. A loss, duplicate or reordering therefore shows as a record
 * whose number is not its offset. Thread-safe.
 */
public final class Progress {
    public static final int PARTITIONS = 12;
    public static final int VALUE_BYTES = 1_000;

    /** The length of the decimal number at the start of a value. */
    public static final int DIGITS = 10;

    private static final int MAX_VIOLATIONS = 3;

    private static final class Partition {
        final BitSet seen = new BitSet();
        int position;
        int committed;
        boolean mayRewind;
        long advancedNanos;
    }

    private final Role role;
    private final LongSupplier nanoClock;
    private final List<Partition> partitions =
            Stream.generate(Partition::new).limit(PARTITIONS).toList();
    private final List<String> violations = new ArrayList<>();
    private boolean isReady;
    private int records;
    private int repeats;
    private int losses;
    private long longestGapNanos;

    Progress(Role role, LongSupplier nanoClock) {
        this.role = role;
        this.nanoClock = nanoClock;
    }

    synchronized void onEvent(String line) {
        String[] words = line.split(" ", -1);
        switch (words[0]) {
            case "ready" -> isReady = true;
            case "record" ->
                onRecord(Integer.parseInt(words[1]), Integer.parseInt(words[2]), Integer.parseInt(words[3]));
            case "committed" ->
                partitions.stream().filter(each -> !each.mayRewind).forEach(each -> each.committed = each.position);
            case "lost" -> {
                losses++;
                partitions.forEach(each -> each.mayRewind = true);
            }
            default -> addViolation(line);
        }
    }

    private void onRecord(int index, int offset, int number) {
        Partition partition = partitions.get(index);
        if (number != offset) {
            addViolation("record " + number + " of partition " + index + " is at offset " + offset);
        }
        int lowest = partition.mayRewind ? partition.committed : partition.position;
        if (role == Role.CONSUMER && (offset < lowest || offset > partition.position)) {
            addViolation("partition " + index + " continued at offset " + offset + ", not " + partition.position);
        }
        partition.mayRewind = false;
        partition.position = offset + 1;
        if (partition.seen.get(offset)) {
            repeats++;
            return;
        }
        partition.seen.set(offset);
        records++;
        long nowNanos = nanoClock.getAsLong();
        longestGapNanos = Math.max(longestGapNanos, nowNanos - partition.advancedNanos);
        partition.advancedNanos = nowNanos;
    }

    synchronized void addViolation(String violation) {
        if (violations.size() < MAX_VIOLATIONS) {
            violations.add(violation);
        }
    }

    /** Returns the first few violations since the last call. */
    public synchronized List<String> takeViolations() {
        List<String> taken = List.copyOf(violations);
        violations.clear();
        return taken;
    }

    synchronized boolean isReady() {
        return isReady;
    }

    /** Returns the number of distinct records that were acknowledged to the program, or delivered to it. */
    public synchronized int records() {
        return records;
    }

    public synchronized int repeats() {
        return repeats;
    }

    /** Returns how often a consumer has lost its partitions, or a worker a lock. */
    public synchronized int losses() {
        return losses;
    }

    /** Returns the offset after the partition's last record; for a consumer, the last that it has committed. */
    public synchronized int endOffset(int index) {
        Partition partition = partitions.get(index);
        return role == Role.CONSUMER ? partition.committed : partition.seen.length();
    }

    /** Starts the period that {@link #longestGapSeconds} covers. */
    public synchronized void resetGaps() {
        longestGapNanos = 0;
        partitions.forEach(each -> each.advancedNanos = nanoClock.getAsLong());
    }

    /** Returns the longest time for which a partition had no new record, including a gap that has not ended. */
    public synchronized double longestGapSeconds() {
        return partitions.stream()
                        .mapToLong(each -> nanoClock.getAsLong() - each.advancedNanos)
                        .reduce(longestGapNanos, Math::max)
                / 1e9;
    }
}
