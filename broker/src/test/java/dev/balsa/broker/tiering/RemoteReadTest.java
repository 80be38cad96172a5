package dev.balsa.broker.tiering;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.limit.HeapAccount;
import dev.balsa.broker.objectstore.StoredObjects;
import dev.balsa.broker.partition.fetch.Isolation;
import dev.balsa.broker.partition.fetch.ReadOutcome;
import dev.balsa.broker.partition.fetch.ReadPreference;
import dev.balsa.broker.partition.fetch.ReadRequest;
import dev.balsa.broker.partition.fetch.RemoteRecords;
import dev.balsa.broker.partition.fetch.TimestampMatch;
import dev.balsa.broker.replication.retention.RetentionPolicy;
import dev.balsa.broker.replication.retention.TieringPolicy;
import dev.balsa.broker.testing.Batches;
import dev.balsa.broker.testing.ReplicaFixture;
import dev.balsa.broker.testing.ResultCaptor;
import dev.balsa.broker.testing.SimulatedObjects;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.common.record.ProducerStamp;
import dev.balsa.log.RemoteSegment;
import dev.balsa.log.SegmentExtent;
import dev.balsa.log.SegmentSettings;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.log.entry.StoredEntry;
import dev.balsa.log.io.NioFileIo;
import dev.balsa.log.segment.SegmentPool;
import dev.balsa.log.segment.SegmentPosition;
import dev.balsa.log.segment.SegmentedLog;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryKind;
import dev.balsa.testing.MemoryObjectStore;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RemoteReadTest {
    private static final int MIB = 1 << 20;

    private final ReplicaFixture fixture = new ReplicaFixture();
    private final SimulatedObjects objects = fixture.remote;
    private final MemoryObjectStore store = objects.store;
    private final UUID topicId = fixture.replica.topicId();
    private final List<RemoteSegment> segments = new ArrayList<>();
    private RemoteCache cache = new RemoteCache(objects, HeapAccount.fixed(64 << 20), fixture.clock, objects::schedule);
    private RemoteReader reader = newReader();
    private int gets;

    @TempDir
    private Path directory;

    @BeforeEach
    void countRequests() {
        store.setFaults(call -> {
            gets += call.operation() == MemoryObjectStore.Operation.GET ? 1 : 0;
            return MemoryObjectStore.Outcome.SUCCEED;
        });
    }

    @Test
    void readAheadHidesTheLatencyAcrossSegmentsAndDownloadsNothingTwice() throws Exception {
        upload(batches(480, 250_000), 8 * MIB);
        long startMs = fixture.clock.millis();
        assertEquals(480, readUpTo(0, 480));
        assertTrue(
                fixture.clock.millis() - startMs <= 12 * SimulatedObjects.LATENCY_MS,
                () -> fixture.clock.millis() - startMs + " ms");
        long blocks = segments.stream()
                .mapToLong(one ->
                        Math.ceilDiv(one.extent().nextOffset() - one.extent().baseOffset(), 4))
                .sum();
        assertEquals(blocks + segments.size(), gets);
    }

    @Test
    void moreReadersThanBlocksInTheCacheTakeTurns() throws Exception {
        upload(batches(60, 600_000), MIB);
        cache = new RemoteCache(objects, HeapAccount.fixed(4 * MIB), fixture.clock, objects::schedule);
        List<RemoteReader> readers = Stream.generate(this::newReader).limit(20).toList();
        int[] progress = new int[readers.size()];
        for (int step = 0; step < 20; step++) {
            for (int i = 0; i < progress.length; i++) {
                long offset = 3L * i + progress[i];
                if (progress[i] < 3) {
                    progress[i] += readers.get(i)
                            .read(from(offset), 3L * i + 3, request(offset), MIB)
                            .entries()
                            .size();
                }
            }
            objects.step();
            assertTrue(cache.sizeBytes() <= 5 * MIB);
        }
        assertEquals(60, IntStream.of(progress).sum());
        assertEquals(60, gets);
    }

    @Test
    void anIndexOutlastsTheWaitForItsBlock() throws Exception {
        upload(batches(24, 600_000), 3 * MIB / 2);
        cache = new RemoteCache(objects, HeapAccount.fixed(MIB), fixture.clock, objects::schedule);
        reader = newReader();
        List<RemoteSegment> waiting = new ArrayList<>(segments);

        for (int step = 0; step < 200; step++) {
            for (RemoteSegment segment : List.copyOf(waiting)) {
                long offset = segment.extent().baseOffset();
                if (reader.read(from(offset), offset, request(offset), MIB).download() == null) {
                    waiting.remove(segment);
                }
            }
            // A slow store, so that downloads queue for longer than a reservation lasts.
            fixture.clock.advanceMs(400);
            objects.step();
        }

        assertEquals(0, waiting.size());
        assertEquals(2 * segments.size(), gets);
    }

    @Test
    void anAbandonedBatchLargerThanTheCacheMakesRoom() throws Exception {
        upload(batches(3, 3 * MIB), 16 * MIB);
        cache = new RemoteCache(objects, HeapAccount.fixed(MIB), fixture.clock, objects::schedule);
        reader = newReader();
        for (int i = 0; i < 2; i++) {
            assertNotNull(reader.read(segments, 3, request(2), MIB).download());
            objects.step();
        }
        assertEquals(3, readUpTo(0, 3));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aBadIndexIsRebuilt(boolean isLost) throws Exception {
        upload(batches(40, 100_000), 8 * MIB);
        String key =
                objects.keys().segmentIndex(topicId, 0, segments.getFirst()).getKey();
        if (isLost) {
            store.lose(key);
        } else {
            store.corrupt(key, 300);
        }
        assertEquals(40, readUpTo(17, 40));
        assertEquals(40, readUpTo(0, 40));
    }

    @Test
    void aCorruptBatchIsNamedAndNeverSkipped() throws Exception {
        upload(batches(5, 100_000), MIB);
        store.corrupt(logKey(0), 250_000);
        assertEquals(2, readUpTo(0, 2));
        assertFails(ErrorReason.OBJECT_CORRUPT, 2);
        assertEquals(5, readUpTo(3, 5));
        assertTrue(reader.corruptObject(2).orElseThrow().message().contains(logKey(0)));
        assertEquals(Optional.empty(), reader.corruptObject(3));

        store.corrupt(logKey(0), 250_000);
        fixture.clock.advanceMs(1_000);
        assertEquals(5, readUpTo(0, 5));
        assertEquals(Optional.empty(), reader.corruptObject(0));
    }

    @Test
    void aRepairIsNoticedWithoutAnotherFetch() throws Exception {
        upload(batches(5, 100_000), MIB);
        store.corrupt(logKey(0), 250_000);
        assertFails(ErrorReason.OBJECT_CORRUPT, 2);
        assertTrue(reportLater().orElseThrow().message().contains(logKey(0)));
        store.corrupt(logKey(0), 250_000);
        assertEquals(Optional.empty(), reportLater());
    }

    private Optional<Failure> reportLater() {
        fixture.clock.advanceMs(10_000);
        assertTrue(reader.corruptObject(0).orElseThrow().message().contains(logKey(0)));
        objects.step();
        return reader.corruptObject(0);
    }

    @Test
    void missingTruncatedAndMisplacedObjectsAreCorruptButAnOutageIsRetriable() throws Exception {
        upload(batches(4, 600_000), MIB);
        store.lose(logKey(0));
        store.put(logKey(1), store.get(logKey(1), 0, 500_000));
        store.copy(logKey(2), logKey(3));
        for (int offset : List.of(0, 1, 3)) {
            assertFails(ErrorReason.OBJECT_CORRUPT, offset);
        }
        store.setDown(true);
        assertFails(ErrorReason.OBJECT_STORE_UNAVAILABLE, 2);
        store.setDown(false);
        fixture.clock.advanceMs(1_000);
        assertEquals(3, readUpTo(2, 3));
    }

    @Test
    void readsAndLookupsFollowASegmentThatIsDeletedLocally() throws Exception {
        leadWithTieredRecords();
        ResultCaptor<ReadOutcome> read = fixture.read(0);
        ResultCaptor<Optional<TimestampMatch>> lookup = lookUp();
        fixture.group.log().startOffset(3);
        settle();
        assertNotNull(read.get(ReadOutcome.Found.class).download());
        assertEquals(0, lookup.get().orElseThrow().offset());
        ReadOutcome.Found found = fixture.read(0).get(ReadOutcome.Found.class);
        assertEquals(List.of(0L, 3L), List.of(found.logStartOffset(), found.nextOffset()));
    }

    @Test
    void anObjectThatRetentionRemovesDuringADownloadIsNotCorrupt() throws Exception {
        leadWithTieredRecords();
        fixture.group.log().startOffset(3);
        fixture.read(0);
        ResultCaptor<Optional<TimestampMatch>> lookup = lookUp();
        fixture.replica.deleteRecords(3, _ -> {}, failure -> Assertions.fail(failure.message()));
        fixture.group.run();
        fixture.group.commitAll();
        store.lose(logKey(0));
        settle();
        assertEquals(Optional.empty(), lookup.get());
        assertEquals(
                ErrorReason.OFFSET_OUT_OF_RANGE,
                fixture.read(0).get(ReadOutcome.Failed.class).failure().reason());
        assertEquals(Optional.empty(), ReplicaTiering.of(fixture.replica).corruptObject());
    }

    @Test
    void aFollowerServesTieredRecordsAndTheirAgeNeedsNoDownload() throws Exception {
        leadWithTieredRecords();
        fixture.group.log().startOffset(3);
        fixture.group.follow(3, 2);
        var age = new ResultCaptor<OptionalLong>();
        fixture.replica.remoteAppendTimeMs(1, age);
        settle();
        assertEquals(OptionalLong.of(Batches.TIME_MS), age.get());
        assertEquals(0, gets);
        for (long nextOffset : List.of(0, 3)) {
            var read = new ResultCaptor<ReadOutcome>();
            fixture.replica.read(new ReadRequest(
                    0,
                    MIB,
                    true,
                    0,
                    Isolation.READ_COMMITTED,
                    ReadPreference.ANY_REPLICA,
                    true,
                    false,
                    false,
                    null,
                    read));
            settle();
            assertEquals(nextOffset, read.get(ReadOutcome.Found.class).nextOffset());
        }
    }

    @Test
    void aLeaderWithoutTheRecordsAfterTheRemoteOnesReportsThat() throws Exception {
        leadWithTieredRecords();
        fixture.retention.policy(
                new RetentionPolicy(-1, -1, MIB, 1_000, null, new TieringPolicy(TieringPolicy.Mode.UPLOAD)));
        fixture.group.log().startOffset(5);

        fixture.clock.advanceMs(1_000);
        fixture.replica.listener().onTick(fixture.clock.nanos());

        assertTrue(fixture.replica.tiering().error().orElseThrow().contains("lacks the offsets 3 to 4"));
    }

    private void leadWithTieredRecords() throws IOException {
        List<Entry> entries = batches(3, 100);
        upload(entries, MIB);
        fixture.group.receive(entries);
        fixture.group.receive(List.of(EntryFrame.control(
                TieredPayload.KIND,
                4,
                1,
                3,
                Batches.TIME_MS,
                new TieredPayload.Uploaded(0, segments.getFirst()).encode())));
        fixture.group.leadReady(2);
        fixture.group.storeTo(4);
    }

    private ResultCaptor<Optional<TimestampMatch>> lookUp() {
        var match = new ResultCaptor<Optional<TimestampMatch>>();
        fixture.replica.offsetForTimestamp(
                0, Isolation.READ_UNCOMMITTED, match, failure -> Assertions.fail(failure.message()), () -> {});
        fixture.group.run();
        return match;
    }

    private void settle() {
        fixture.runColdReads();
        objects.step();
        fixture.runColdReads();
    }

    private void assertFails(ErrorReason reason, long offset) {
        assertEquals(
                reason,
                assertThrows(FailureException.class, () -> readUpTo(offset, offset + 1))
                        .failure()
                        .reason());
    }

    /** Returns the offset after the last batch read. */
    private long readUpTo(long fromOffset, long toOffset) throws FailureException {
        long offset = fromOffset;
        int steps = 0;
        while (offset < toOffset) {
            RemoteRecords.Read read = reader.read(from(offset), Long.MAX_VALUE, request(offset), MIB);
            while (read.download() != null && !read.download().isDone()) {
                assertTrue(++steps < 1_000, "no progress");
                objects.step();
            }
            for (StoredEntry entry : read.entries()) {
                assertEquals(offset++, entry.payload().getLong(0));
            }
        }
        return offset;
    }

    private RemoteReader newReader() {
        return new RemoteReader(cache, topicId, fixture.replica.partition());
    }

    private List<RemoteSegment> from(long offset) {
        return RemoteSegments.of(segments, 0).from(offset);
    }

    private static ReadRequest request(long offset) {
        return new ReadRequest(offset, MIB, true, 0, Isolation.READ_UNCOMMITTED, _ -> {});
    }

    private String logKey(int number) {
        return objects.keys().segmentLog(topicId, 0, segments.get(number)).getKey();
    }

    private static List<Entry> batches(int count, int valueBytes) {
        ByteBuffer batch = Batches.bytes(ProducerStamp.NONE, "x".repeat(valueBytes));
        return new AbstractList<>() {
            @Override
            public Entry get(int i) {
                return EntryFrame.data(i + 1, 1, i, 1, Batches.TIME_MS, Batches.TIME_MS, batch.duplicate());
            }

            @Override
            public int size() {
                return count;
            }
        };
    }

    /** Writes real segments, of another Raft group, and copies their files to the store. */
    private void upload(List<Entry> entries, int segmentBytes) throws IOException {
        try (var pool = new SegmentPool(new NioFileIo(), new SegmentSettings(segmentBytes, 16 << 10));
                SegmentedLog log = SegmentedLog.open(pool, new RaftGroupId(99), directory, SegmentPosition.EMPTY)) {
            for (Entry entry : entries) {
                log.append(List.of(entry));
            }
            log.append(List.of(EntryFrame.control(
                    EntryKind.NOOP, entries.size() + 1, 1, entries.size(), Batches.TIME_MS, new byte[segmentBytes])));
            log.force();
            for (SegmentExtent extent : log.extents().subList(0, log.extents().size() - 1)) {
                byte[] file = Files.readAllBytes(directory.resolve("%020d.log".formatted(extent.baseOffset())));
                byte[] index = Files.readAllBytes(directory.resolve("%020d.idx".formatted(extent.baseOffset())));
                var segment = new RemoteSegment(
                        extent,
                        StoredObjects.checksum(file),
                        index.length,
                        StoredObjects.checksum(index),
                        Batches.TIME_MS);
                segments.add(segment);
                store.put(objects.keys().segmentLog(topicId, 0, segment).getKey(), file);
                store.put(objects.keys().segmentIndex(topicId, 0, segment).getKey(), index);
            }
        }
    }
}
