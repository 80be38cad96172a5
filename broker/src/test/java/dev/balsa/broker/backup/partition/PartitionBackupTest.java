package dev.balsa.broker.backup.partition;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.metadata.MetadataRecords;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.metadata.TransactionMarker;
import dev.balsa.broker.objectstore.StoredObjects;
import dev.balsa.broker.queue.state.SavedQueues;
import dev.balsa.broker.replication.retention.CompactionPolicy;
import dev.balsa.broker.replication.retention.RetentionPolicy;
import dev.balsa.broker.replication.retention.TieringPolicy;
import dev.balsa.broker.testing.Batches;
import dev.balsa.broker.testing.FakeRegistrar;
import dev.balsa.common.record.ProducerStamp;
import dev.balsa.common.record.RecordBatchBuilder;
import dev.balsa.log.CompactedFile;
import dev.balsa.log.CompactedPrefix;
import dev.balsa.log.PartitionLog;
import dev.balsa.log.crash.CrashFs;
import dev.balsa.log.io.FileIo;
import dev.balsa.log.io.ObjectStoreException;
import dev.balsa.proto.internal.v1.PartitionBackupSummary;
import dev.balsa.testing.Copy;
import dev.balsa.testing.MemoryStateStore;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Backs up a partition of broker 1, and compares the batches of restored partitions with it. */
class PartitionBackupTest {
    private static final String SOURCE = "source";
    private static final String COPY = "copy";
    private static final long LEASE_MS = 100_000;
    private static final RetentionPolicy KEEP = new RetentionPolicy(-1, -1, SteppedCluster.SEGMENT_BYTES, 1_000_000);

    private final SteppedCluster cluster = new SteppedCluster();
    private int names;

    private record Cut(PartitionCaptures captures, String id, PartitionId partition) {
        CompletableFuture<PartitionBackupSummary> upload(PartitionBackupSummary... parents) {
            return captures.upload(
                    id,
                    partition,
                    id,
                    Arrays.stream(parents)
                            .map(PartitionBackupSummary::getDescription)
                            .toList());
        }
    }

    private record Crash(CrashFs disk, MemoryStateStore state) {}

    @BeforeEach
    void createSource() throws IOException {
        cluster.start(1);
        cluster.create(SOURCE, null, 1);
    }

    @Test
    void openTransactionsAreAbortedAndTheirProducerIdsAreFree() throws IOException {
        fill(SOURCE, 10);
        for (long producer = 1; producer <= 4; producer++) {
            cluster.produce(SOURCE, Batches.transactional(producer, 0, 0));
        }
        end(SOURCE, 1, true);
        end(SOURCE, 3, false);
        Cut cut = capture(SOURCE);
        end(SOURCE, 2, false);
        end(SOURCE, 4, false);
        List<String> expected = cluster.read(SOURCE);
        fill(SOURCE, 3);
        cluster.await(cut.captures().capture(cut.id(), cut.partition(), SavedQueues.NONE, true, LEASE_MS));

        String copy = assertRestores(expected, cluster.await(cut.upload()));

        for (long producer = 1; producer <= 4; producer++) {
            assertEquals(23 + producer, cluster.produce(copy, Batches.transactional(producer, 0, 0)));
            end(copy, producer, true);
        }
        assertEquals(expected.size() + 4, cluster.read(copy).size());
        assertRestores(cluster.read(copy), backUp(copy));
    }

    @Test
    void logStartMayBeAnywhere() throws IOException {
        assertRestores(cluster.read(SOURCE), backUp(SOURCE));
        fill(SOURCE, 30);
        cluster.produce(SOURCE, Batches.large(200_000));
        PartitionBackupSummary parent = backUp(SOURCE);
        for (long offset : new long[] {3, 27, 60, 61}) {
            deleteBefore(offset);
            parent = backUp(SOURCE, parent);
            assertTrue(parent.getUploadedBytes() < SteppedCluster.CHUNK_BYTES);
            assertEquals(61, cluster.produce(assertRestores(cluster.read(SOURCE), parent), Batches.plain("next")));
        }
    }

    @Test
    void laterBackupsUploadOnlyWhatIsNewOrLost() throws IOException {
        fill(SOURCE, 60);
        PartitionBackupSummary first = backUp(SOURCE);
        assertEquals(0, backUp(SOURCE, first).getUploadedBytes());

        cluster.store.lose(cluster.describe(first).getObjects(2).getKey());
        fill(SOURCE, 1);
        PartitionBackupSummary second = backUp(SOURCE, first);
        assertTrue(second.getUploadedBytes() < 2 * SteppedCluster.CHUNK_BYTES);
        assertRestores(cluster.read(SOURCE), second);

        StoredObjects.copies(second.getDescription()).forEach(copy -> cluster.store.corrupt(copy.getKey(), 0));
        PartitionBackupSummary third = backUp(SOURCE, second);
        assertEquals(third.getSizeBytes(), third.getUploadedBytes());
    }

    @Test
    void smallChunksAreMerged() throws IOException {
        PartitionBackupSummary backup = backUp(SOURCE);
        for (int i = 0; i < 100; i++) {
            cluster.produce(SOURCE, Batches.plain("x"));
            backup = backUp(SOURCE, backup);
        }
        assertTrue(cluster.describe(backup).getChunksCount() < 2 * ChunkSource.Entries.MAX_SMALL_CHUNKS);
        assertRestores(cluster.read(SOURCE), backup);
    }

    @Test
    void chunksOfAForkWithTheSameIndexesAndTermsAreNotShared() throws IOException {
        fill(SOURCE, 20);
        CrashFs common = cluster.node(1).disk.afterKill();
        cluster.start(1, common.afterKill(), new MemoryStateStore());
        cluster.produce(SOURCE, Batches.plain("lost"));
        PartitionBackupSummary parent = backUp(SOURCE);
        cluster.start(1, common, new MemoryStateStore());
        cluster.produce(SOURCE, Batches.plain("kept"));

        assertRestores(cluster.read(SOURCE), backUp(SOURCE, parent));
    }

    @Test
    void compactionAfterTheCutChangesNothing() throws IOException {
        fillAndCompact(SOURCE);
        PartitionBackupSummary parent = backUp(SOURCE);
        assertEquals(0, backUp(SOURCE, parent).getUploadedBytes());
        List<String> expected = cluster.read(SOURCE);
        CompactedPrefix prefix = source().compacted().prefix();
        Cut cut = capture(SOURCE);
        fillAndCompact(SOURCE);

        String copy = assertRestores(expected, cluster.await(cut.upload()));

        CompactedPrefix restored = cluster.node(1).log(copy).compacted().prefix();
        assertEquals(prefix.cleanings(), restored.cleanings());
        assertEquals(prefix.firstTombstoneOffset(), restored.firstTombstoneOffset());
        assertEquals(
                source().compacted().prefix().files().size(),
                files(1, SOURCE, CompactedFile.SUFFIX).size());
        assertRestores(cluster.read(SOURCE), backUp(SOURCE, parent));
        deleteBefore(source().compacted().endOffset() - 3);
        assertRestores(cluster.read(SOURCE), backUp(SOURCE, parent));
        fillAndCompact(copy);
    }

    @Test
    void uploadContinuesAfterRetentionAndAnOutage() throws IOException {
        fill(SOURCE, 40);
        List<String> expected = cluster.read(SOURCE);
        Cut cut = capture(SOURCE);
        deleteBefore(80);
        cluster.store.setDown(true);
        assertFails(ObjectStoreException.class, cut);
        cluster.store.setDown(false);

        assertRestores(expected, cluster.await(cut.upload()));
        cluster.runUntil(() -> source().bytesPendingDeletion() == 0);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void pinEndsWithItsLeaseOrOnAFullDisk(boolean fillsDisk) {
        fill(SOURCE, 40);
        Cut cut = capture(SOURCE);
        deleteBefore(80);
        assertTrue(source().bytesPendingDeletion() > 0);
        if (fillsDisk) {
            cluster.node(1).disk.leaveFree(0);
        } else {
            assertTrue(cut.captures().renew(cut.id(), 1_000));
        }
        cluster.runUntil(() -> source().bytesPendingDeletion() == 0);
        assertFails(CaptureLostException.class, cut);
    }

    @Test
    void uploadDoesNotWaitForTheSegmentsOfADeletedTopic() {
        cluster.writesSegments = false;
        fill(SOURCE, 1);
        Cut cut = capture(SOURCE);
        CompletableFuture<PartitionBackupSummary> upload = cut.upload();
        cluster.runFor(100);
        assertFalse(upload.isDone());

        cluster.commit(MetadataRecords.topicDeleted(cluster.topic(SOURCE).id()));
        cluster.runFor(1_000);
        assertInstanceOf(CaptureLostException.class, upload.exceptionNow());
    }

    @Test
    void tieredSegmentsAreReferencedAndTieringContinues() throws IOException {
        RetentionPolicy tiered = Copy.of(KEEP)
                .with(RetentionPolicy::tiering, new TieringPolicy(TieringPolicy.Mode.UPLOAD, -1, 1))
                .build();
        cluster.policies.put(SOURCE, tiered);
        fill(SOURCE, 3);
        cluster.produce(SOURCE, Batches.transactional(1, 0, 0));
        fill(SOURCE, 40);
        cluster.runUntil(() -> source().startOffset() > 50);
        deleteBefore(3);
        PartitionBackupSummary backup = backUp(SOURCE);
        assertTrue(backup.getUploadedBytes() < backup.getSizeBytes() / 2);
        end(SOURCE, 1, false);

        String copy = assertRestores(cluster.read(SOURCE), backup);

        fill(copy, 30);
        List<String> expected = cluster.read(copy);
        cluster.policies.put(copy, tiered);
        cluster.runUntil(() -> cluster.node(1).log(copy).startOffset() > 100);
        assertRestores(expected, backUp(copy));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void lateReplicaNeedsNoBackup(boolean hasBegun) throws IOException {
        PartitionBackupSummary backup = backUpWithEveryKindOfState();
        cluster.start(2);
        cluster.create(COPY, backup, 1, 2, 3);
        cluster.leader(COPY);
        Cut cut = capture(COPY);
        StoredObjects.copies(
                        hasBegun ? cluster.describe(backup).getObjectsList().getLast() : backup.getDescription())
                .forEach(copy -> cluster.store.lose(copy.getKey()));
        SteppedCluster.Node late = cluster.start(3);
        cluster.runFor(3_000);
        assertNull(late.replica(COPY));
        assertEquals(
                RestoreProgress.Cause.BACKUP,
                late.restores.progress().getFirst().delay().orElseThrow().cause());

        cluster.commit(MetadataRecords.restoreFinished(cluster.topic(COPY).id()));
        cluster.runUntil(() -> paddedSegments(1, COPY).equals(paddedSegments(3, COPY)));
        assertEquals(paddedSegments(1, COPY), paddedSegments(2, COPY));
        cluster.leader(COPY)
                .transferLeadership(OptionalInt.of(3), _ -> {}, failure -> Assertions.fail(failure.message()));
        cluster.runUntil(() -> cluster.leader(COPY).equals(late.replica(COPY)));

        assertEquals(cluster.read(SOURCE), cluster.read(COPY));
        assertRestores(cluster.read(SOURCE), cluster.await(cut.upload()));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void replicaThatMissedTheRestoreVotes(boolean hasBegun) throws IOException {
        PartitionBackupSummary backup = backUpWithEveryKindOfState();
        cluster.start(2);
        cluster.create(COPY, backup, 1, 2, 3);
        cluster.leader(COPY);
        cluster.stop(2);
        cluster.store.lose(cluster.describe(backup).getObjectsList().getLast().getKey());
        if (hasBegun) {
            cluster.start(3);
        }
        cluster.runFor(10_000);
        assertEquals(Optional.empty(), cluster.findLeader(COPY));

        cluster.commit(MetadataRecords.restoreFinished(cluster.topic(COPY).id()));
        if (!hasBegun) {
            cluster.start(3);
        }

        assertEquals(cluster.read(SOURCE), cluster.read(COPY));
    }

    @Test
    void incompleteReplicasElectNoLeader() throws IOException {
        fill(SOURCE, 1);
        // A restored log has a configuration entry in its middle.
        String restored = assertRestores(cluster.read(SOURCE), backUp(SOURCE));
        fill(restored, 20);
        PartitionBackupSummary backup = backUp(restored);
        cluster.store.lose(cluster.describe(backup).getObjectsList().getLast().getKey());
        cluster.create(COPY, backup, 1, 2, 3);
        cluster.runFor(1_000);
        cluster.commit(MetadataRecords.restoreFinished(cluster.topic(COPY).id()));
        cluster.start(2);
        cluster.start(3);
        cluster.runFor(20_000);

        assertNotNull(cluster.node(1).replica(COPY));
        assertEquals(Optional.empty(), cluster.findLeader(COPY));
    }

    @Test
    void restoreWaitsForTheStoreAndForSpace() throws IOException {
        SteppedCluster.Node node = cluster.node(1);
        cluster.create(COPY, backUpWithEveryKindOfState(), 1);
        cluster.store.setDown(true);
        cluster.create("other", null, 1);
        cluster.leader("other");
        assertFalse(node.restores.progress().getFirst().delay().isEmpty());
        assertNotEquals(
                RestoreProgress.Cause.BACKUP,
                node.restores.progress().getFirst().delay().orElseThrow().cause());
        node.disk.leaveFree(0);
        cluster.store.setDown(false);
        cluster.runUntil(() -> node.restores
                .progress()
                .getFirst()
                .delay()
                .filter(delay -> delay.cause() == RestoreProgress.Cause.SPACE)
                .isPresent());
        node.disk.leaveFree(1 << 30);

        assertEquals(cluster.read(SOURCE), cluster.read(COPY));
        assertEquals(List.of(), node.restores.progress());
    }

    @Test
    void deletionAbandonsARestoreAtAnyStep() throws IOException {
        PartitionBackupSummary backup = backUpWithEveryKindOfState();
        for (int ms = 0; ms < 150; ms += 10) {
            cluster.create(COPY, backup, 1);
            cluster.runFor(ms);
            cluster.commit(MetadataRecords.topicDeleted(cluster.topic(COPY).id()));
            cluster.runFor(200);
            assertEquals(Map.of(), files(1, COPY, ""));
            assertEquals(List.of(), cluster.node(1).restores.progress());
        }
    }

    @Test
    void restoreSurvivesACrashBeforeEveryDiskOperation() throws IOException {
        long seed = Long.getLong("seed", 1);
        System.out.println("-Dseed=" + seed);
        SplittableRandom random = new SplittableRandom(seed);
        PartitionBackupSummary backup = backUpWithEveryKindOfState();
        List<String> expected = cluster.read(SOURCE);
        cluster.nodes.clear();
        SteppedCluster.Node node = cluster.start(2);
        cluster.runFor(1_000);
        List<Crash> crashes = new ArrayList<>();
        node.disk.fail("never", 1, attempt -> {
            if (attempt.number() > 0) {
                crashes.add(new Crash(node.disk.afterKill(), node.state.crashed(0)));
                crashes.add(new Crash(node.disk.afterPowerCut(random), node.state.crashed(Integer.MAX_VALUE)));
            }
            return false;
        });
        cluster.create(COPY, backup, 2);
        cluster.leader(COPY);
        assertTrue(crashes.size() > 50);

        for (Crash crash : crashes) {
            cluster.start(2, crash.disk(), crash.state());
            assertEquals(expected, cluster.read(COPY));
            assertEquals(
                    cluster.node(2).log(COPY).compacted().prefix().files().size(),
                    files(2, COPY, CompactedFile.SUFFIX).size());
        }
    }

    private PartitionBackupSummary backUpWithEveryKindOfState() {
        fillAndCompact(SOURCE);
        cluster.produce(SOURCE, Batches.transactional(1, 0, 0));
        fill(SOURCE, 20);
        PartitionBackupSummary backup = backUp(SOURCE);
        end(SOURCE, 1, false);
        return backup;
    }

    /** Writes batches of a value and a tombstone. Each call uses the same keys. */
    private void fill(String topic, int batches) {
        for (int i = 0; i < batches; i++) {
            RecordBatchBuilder builder = new RecordBatchBuilder(512);
            builder.append(
                    Batches.TIME_MS, ByteBuffer.wrap(new byte[] {(byte) i}), ByteBuffer.allocate(400), List.of());
            builder.append(Batches.TIME_MS, ByteBuffer.wrap(new byte[] {-1}), null, List.of());
            cluster.produce(topic, Batches.checked(builder.build(ProducerStamp.NONE)));
        }
    }

    private void fillAndCompact(String topic) {
        fill(topic, 30);
        PartitionLog log = cluster.node(1).log(topic);
        CompactionPolicy eager = new CompactionPolicy(
                /* deleteRetentionMs= */ 1_000_000,
                /* minLagMs= */ 0,
                /* maxLagMs= */ 1_000_000,
                /* minDirtyRatio= */ 0);
        cluster.policies.put(
                topic, Copy.of(KEEP).with(RetentionPolicy::compaction, eager).build());
        cluster.runUntil(() -> log.compacted().endOffset() > log.storedOffset() - 30);
        cluster.policies.remove(topic);
        cluster.runFor(5_000);
    }

    private void end(String topic, long producerId, boolean isCommit) {
        cluster.await(cluster.leader(topic)
                .writeMarker(new TransactionMarker(producerId, (short) 0, FakeRegistrar.numberOf(0), isCommit, true)));
    }

    private void deleteBefore(long offset) {
        cluster.leader(SOURCE).deleteRecords(offset, _ -> {}, failure -> Assertions.fail(failure.message()));
        cluster.runFor(5_000);
    }

    private PartitionLog source() {
        return cluster.node(1).log(SOURCE);
    }

    private Map<Path, ByteBuffer> files(int broker, String topic, String suffix) {
        return cluster.node(broker).disk.contents().entrySet().stream()
                .filter(file -> file.getKey().toString().contains("/" + topic + "-0")
                        && file.getKey().toString().endsWith(suffix))
                .collect(Collectors.toMap(Map.Entry::getKey, file -> ByteBuffer.wrap(file.getValue())));
    }

    /** Fills the last block of the active segment with zeros, as direct I/O does on a follower. */
    private Map<Path, ByteBuffer> paddedSegments(int broker, String topic) {
        TreeMap<Path, ByteBuffer> segments = new TreeMap<>(files(broker, topic, ".log"));
        if (!segments.isEmpty()) {
            byte[] active = segments.lastEntry().getValue().array();
            int padded = Math.ceilDiv(active.length, FileIo.BLOCK_BYTES) * FileIo.BLOCK_BYTES;
            segments.put(segments.lastKey(), ByteBuffer.wrap(Arrays.copyOf(active, padded)));
        }
        return segments;
    }

    private Cut capture(String topic) {
        Cut cut = new Cut(
                cluster.node(1).captures,
                "backup" + ++names,
                cluster.leader(topic).partition());
        cluster.await(cut.captures().capture(cut.id(), cut.partition(), SavedQueues.NONE, true, LEASE_MS));
        return cut;
    }

    private PartitionBackupSummary backUp(String topic, PartitionBackupSummary... parents) {
        return cluster.await(capture(topic).upload(parents));
    }

    /** Returns the restored topic. */
    private String assertRestores(List<String> expected, PartitionBackupSummary backup) throws IOException {
        String topic = COPY + ++names;
        cluster.create(topic, backup, 1);
        assertEquals(expected, cluster.read(topic));
        return topic;
    }

    private void assertFails(Class<? extends IOException> type, Cut cut) {
        assertInstanceOf(
                type,
                assertThrows(CompletionException.class, () -> cluster.await(cut.upload()))
                        .getCause());
    }
}
