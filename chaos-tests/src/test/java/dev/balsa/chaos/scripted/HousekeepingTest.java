package dev.balsa.chaos.scripted;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.simulated.ScriptedCluster;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;

/** Writes wake no housekeeping, yet it acts in time on what they cause. Nothing else wakes the partitions here. */
class HousekeepingTest {
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(10);
    private static final String LARGE = "x".repeat(TieredTopic.RECORD_BYTES);

    private final ScriptedCluster cluster = new ScriptedCluster(3, 3)
            .withObjectStore()
            .option("log.retention.check.interval.ms", Long.toString(CHECK_INTERVAL.toMillis()))
            .startAll();
    private int leader;

    /** Returns a topic that sleeps, and whose control entries lie two records back. */
    private TieredTopic sleepingTopic(Map<String, String> options) {
        TieredTopic topic = new TieredTopic(cluster, "t").create(options);
        leader = topic.leader();
        write("first");
        cluster.advance(Duration.ofSeconds(2));
        write("second");
        cluster.advance(Duration.ofSeconds(45));
        return topic;
    }

    private void write(String value) {
        assertTrue(cluster.via(leader).tryProduce("t", 0, value).hasAppended());
    }

    private void assertWithin(Duration limit, String description, BooleanSupplier condition) {
        Duration start = cluster.elapsed();
        cluster.await(description, condition);
        Duration taken = cluster.elapsed().minus(start);
        assertTrue(taken.compareTo(limit) <= 0, description + " after " + taken);
    }

    private boolean hasDeletedFirstSegment() {
        return cluster.running().stream()
                .noneMatch(id -> cluster.broker(id).segments("t-0").contains(RetentionTest.FIRST_SEGMENT));
    }

    private long listenerTicks() {
        return cluster.running().stream()
                .mapToLong(id -> cluster.broker(id).listenerTicks())
                .sum();
    }

    @Test
    void ticksDoNotGrowWithWrites() {
        sleepingTopic(Map.of("remote.storage.enable", "false"));
        long start = listenerTicks();
        cluster.advance(Duration.ofSeconds(60));
        long idle = listenerTicks() - start;

        int writes = 600;
        Duration end = cluster.elapsed().plusSeconds(60);
        start = listenerTicks();
        for (int i = 0; i < writes; i++) {
            write("record");
            cluster.advance(Duration.ofMillis(93));
        }
        cluster.advance(end.minus(cluster.elapsed()));
        long added = listenerTicks() - start - idle;
        System.out.println(added + " ticks for " + writes + " writes, besides " + idle + " of an idle cluster");
        assertTrue(added < writes / 3, added + " ticks on three replicas, for saves and retention");
    }

    @Test
    void writesInEveryTickDoNotPostponeTheMaintenanceOfFollowers() {
        TieredTopic topic = sleepingTopic(Map.of("remote.storage.enable", "false"));
        Set<Integer> unsaved = new HashSet<>(cluster.running());
        for (int i = 0; i < 400; i++) {
            write("record");
            for (int millis = 0; millis < 20; millis++) {
                cluster.advance(Duration.ofMillis(1));
                // By then every replica has applied a write.
                if (i > 100) {
                    unsaved.removeIf(id -> !topic.replica(id).hasUnsavedState());
                }
            }
        }
        assertEquals(Set.of(), unsaved);
    }

    @Test
    void sizeRetentionActsWithinItsInterval() {
        sleepingTopic(Map.of("remote.storage.enable", "false", "retention.bytes", "1MiB"));
        write("starts a check that finds nothing");
        cluster.advance(Duration.ofSeconds(1));
        for (int i = 0; i < 5; i++) {
            write(LARGE);
        }
        assertFalse(hasDeletedFirstSegment());
        assertWithin(CHECK_INTERVAL.plusSeconds(3), "the segment is deleted", this::hasDeletedFirstSegment);
    }

    @Test
    void recordInAnEmptySegmentIsRolledAndExpires() {
        TieredTopic topic =
                sleepingTopic(Map.of("remote.storage.enable", "false", "segment.ms", "1000", "retention.ms", "2000"));
        assertEquals(2, topic.replica(leader).view().logStartOffset());
        write("third");
        assertWithin(
                CHECK_INTERVAL.multipliedBy(2).plusSeconds(3),
                "the record expires",
                () -> topic.replica(leader).view().logStartOffset() == 3);
    }

    @Test
    void closedSegmentIsUploadedAtOnce() {
        TieredTopic topic = sleepingTopic(Map.of());
        write("starts a check of retention");
        cluster.advance(Duration.ofSeconds(2));
        write(LARGE);
        write(LARGE);
        assertWithin(
                Duration.ofSeconds(2),
                "the segment is uploaded",
                () -> topic.replica(leader).tiering().remoteBytes() > 0);
    }

    @Test
    void everyReplicaSavesItsStateAfterTheLastWrite() {
        TieredTopic topic = sleepingTopic(Map.of("remote.storage.enable", "false"));
        for (int i = 0; i < 2; i++) {
            write("record");
            cluster.advance(Duration.ofSeconds(2));
        }
        for (int id : List.of(1, 2, 3)) {
            assertTrue(topic.replica(id).hasUnsavedState());
        }
        assertWithin(
                Duration.ofSeconds(6),
                "the state is saved",
                () -> cluster.running().stream()
                        .noneMatch(id -> topic.replica(id).hasUnsavedState()));
    }
}
