package dev.balsa.chaos.workload;

import dev.balsa.client.TopicPartition;
import dev.balsa.proto.v1.FetchConsistency;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * The workload for compacted topics. It has two topics of one partition each: one removes tombstones at once, so that
 * every absence of a replica is longer than {@code delete.retention.ms}, and the other must keep them.
 */
public final class CompactionLoad {
    /** Broker options that make passes frequent and split them. */
    public static final Map<String, String> BROKER_OPTIONS =
            Map.of("log.retention.check.interval.ms", "500", "log.cleaner.dedupe.buffer.size", "1KiB");

    /** How far the time that brokers act on may be from the true time. */
    public static final long CLOCK_TOLERANCE_MS = 2_000;

    private static final List<Long> DELETE_RETENTION_MS = List.of(0L, 6_000L);

    /** @param context names the topic */
    record Topic(WorkloadContext context, long deleteRetentionMs, KeyLedger ledger) {
        /** Returns the true time for which a tombstone must stay readable. */
        long tombstoneLifetimeMs() {
            return deleteRetentionMs - CLOCK_TOLERANCE_MS;
        }

        TopicPartition partition() {
            return context.partition(0);
        }
    }

    private final List<Topic> topics;
    private final LongSupplier clockErrorMs;

    /** @param clockErrorMs by how much data may expire early, because a majority of the clocks was wrong */
    public CompactionLoad(WorkloadContext main, LongSupplier clockErrorMs) {
        this.clockErrorMs = clockErrorMs;
        this.topics = DELETE_RETENTION_MS.stream()
                .map(retentionMs -> new Topic(
                        main.withTopic(main.topic() + "-compacted-" + retentionMs, 1), retentionMs, new KeyLedger()))
                .toList();
    }

    List<Topic> topics() {
        return topics;
    }

    /** A plain and a transactional writer for each topic. */
    List<Function<ClientProcess, RawClient>> writers() {
        List<Function<ClientProcess, RawClient>> factories = new ArrayList<>();
        for (Topic topic : topics) {
            factories.add(process -> new KeyWriter(process, topic, false));
            factories.add(process -> new KeyWriter(process, topic, true));
        }
        return factories;
    }

    /** Reads the topic that keeps its tombstones, over and over. */
    RawClient scanner(ClientProcess process, FetchConsistency consistency) {
        return new KeyScanner(process, topics.getLast(), consistency, clockErrorMs);
    }

    List<Function<ClientProcess, RawClient>> movers() {
        return ReplicaMover.forEach(topics.stream().map(Topic::context).toList());
    }

    /**
     * The final read of each topic, which may start once the writers have stopped.
     *
     * @param hadClockJumps if so, the time limits of compaction are not checked
     */
    public List<Function<ClientProcess, FinalKeyReader>> finalReaders(boolean hadClockJumps) {
        return topics.stream()
                .<Function<ClientProcess, FinalKeyReader>>map(
                        topic -> process -> new FinalKeyReader(process, topic, !hadClockJumps))
                .toList();
    }
}
