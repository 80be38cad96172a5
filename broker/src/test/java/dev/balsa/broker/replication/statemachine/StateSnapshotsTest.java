package dev.balsa.broker.replication.statemachine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.controller.StoredImage;
import dev.balsa.broker.metadata.FeatureRange;
import dev.balsa.broker.metadata.ImageBuilder;
import dev.balsa.broker.metadata.MetadataDelta;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.PartitionAssignment;
import dev.balsa.broker.metadata.PartitionImage;
import dev.balsa.broker.metadata.RandomMetadataRecords;
import dev.balsa.broker.metadata.ReplicaTask;
import dev.balsa.broker.replication.store.RocksStateStore;
import dev.balsa.broker.testing.TestState;
import dev.balsa.log.io.NioFileIo;
import dev.balsa.proto.internal.v1.MetadataRecord;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.log.SnapshotChunk;
import dev.balsa.raft.log.SnapshotMetadata;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.raft.runtime.GroupSnapshots;
import dev.balsa.raft.runtime.SnapshotReader;
import dev.balsa.testing.MemoryStateStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class StateSnapshotsTest {
    private static final ReplicaId SELF = new ReplicaId(0, new UUID(0, 0));

    @TempDir
    Path directory;

    private static MetadataImage grow(StoredImage store, MetadataImage image, RandomMetadataRecords random, int rounds)
            throws IOException {
        MetadataImage grown = image;
        for (int round = 0; round < rounds; round++) {
            List<MetadataRecord> records = random.next(grown);
            MetadataDelta delta = new ImageBuilder(grown)
                    .version(grown.version() + 1)
                    .applyAll(records)
                    .delta();
            TestState.save(store, delta);
            grown = delta.image();
        }
        return grown;
    }

    private static Set<RaftGroupId> placedHere(MetadataImage image) {
        return image.partitions().values().stream()
                .map(PartitionAssignment::partition)
                .filter(partition -> image.placedReplicas(partition).contains(SELF))
                .map(PartitionImage::group)
                .collect(Collectors.toSet());
    }

    private static GroupSnapshots snapshots(StoredImage store) {
        return new StateCheckpointer<>(store, store::checkpoint, Runnable::run, reason -> {
            throw new AssertionError(reason);
        });
    }

    private static SnapshotMetadata at(long index) {
        return new SnapshotMetadata(new EntryId(index, 1), 0, Configuration.EMPTY, new byte[0]);
    }

    private static List<SnapshotChunk> chunks(GroupSnapshots snapshots, long index, int maxBytes) throws IOException {
        List<SnapshotChunk> chunks = new ArrayList<>();
        try (SnapshotReader reader = snapshots.open(at(index))) {
            long position = 0;
            while (!reader.isAtEnd()) {
                byte[] bytes = reader.read(maxBytes);
                assertTrue(bytes.length <= maxBytes, "more than was asked for");
                chunks.add(new SnapshotChunk(at(index), position, bytes, reader.isAtEnd()));
                position += bytes.length;
            }
        }
        return chunks;
    }

    /**
     * A lagging replica moves to the sender's image and gets the tasks that the skipped records would have produced.
     */
    @ParameterizedTest
    @ValueSource(longs = {71, 72, 73, 74})
    void aReplicaThatWasAwayGetsTheImageAndItsTasks(long seed) throws IOException {
        Random random = new Random(seed);
        RandomMetadataRecords records = new RandomMetadataRecords(random);
        StoredImage lagging = TestState.image(new MemoryStateStore(), SELF);
        try (RocksStateStore rocks = RocksStateStore.open(new NioFileIo(), directory)) {
            StoredImage sender = TestState.image(rocks, SELF);
            // Apply the same records to both, then more to the sender only.
            MetadataImage image = MetadataImage.EMPTY;
            for (int round = 0; round < 20; round++) {
                List<MetadataRecord> common = records.next(image);
                MetadataDelta delta = new ImageBuilder(image)
                        .version(image.version() + 1)
                        .applyAll(common)
                        .delta();
                TestState.save(sender, delta);
                TestState.save(lagging, delta);
                image = delta.image();
            }
            TreeMap<RaftGroupId, ReplicaTask> expected = new TreeMap<>(lagging.tasks());
            Set<RaftGroupId> before = placedHere(image);
            image = grow(sender, image, records, 40);
            Set<RaftGroupId> after = placedHere(image);
            after.stream()
                    .filter(group -> !before.contains(group))
                    .forEach(group -> expected.put(group, ReplicaTask.CREATE));
            before.stream()
                    .filter(group -> !after.contains(group))
                    .forEach(group -> expected.put(group, ReplicaTask.DELETE));

            for (SnapshotChunk chunk : chunks(snapshots(sender), image.version(), 1 + random.nextInt(200))) {
                assertFalse(lagging.load().equals(image), "seed " + seed + ": shows before it is installed");
                snapshots(lagging).stage(chunk);
            }
            snapshots(lagging).install(at(image.version()));

            assertEquals(image, lagging.load(), "seed " + seed);
            assertEquals(expected, lagging.tasks(), "seed " + seed);
        }
    }

    @Test
    void whatIsWrittenWhileItIsReadDoesNotShow() throws IOException {
        try (RocksStateStore rocks = RocksStateStore.open(new NioFileIo(), directory)) {
            StoredImage sender = TestState.image(rocks, SELF);
            RandomMetadataRecords records = new RandomMetadataRecords(new Random(81));
            MetadataImage image = grow(sender, MetadataImage.EMPTY, records, 20);
            StoredImage receiver = TestState.image(new MemoryStateStore(), SELF);
            AtomicReference<Checkpoint<MetadataImage>> applied = new AtomicReference<>(sender.checkpoint());
            var checkpointer = new StateCheckpointer<>(sender, applied::get, Runnable::run, problem -> {
                throw new AssertionError(problem);
            });
            try (SnapshotReader reader = checkpointer.open(at(image.version()))) {
                MetadataImage later = grow(TestState.image(new MemoryStateStore(), SELF), image, records, 20);
                applied.set(new Checkpoint<>(later.version(), later));
                checkpointer.schedule();
                assertEquals(later, sender.checkpoint().state());
                byte[] all = reader.read(1 << 20);
                assertTrue(reader.isAtEnd());
                snapshots(receiver).stage(new SnapshotChunk(at(image.version()), 0, all, true));
            }
            snapshots(receiver).install(at(image.version()));
            assertEquals(image, receiver.load());
        }
    }

    @Test
    void aCrashAtAnyWriteLeavesTheOldStateOrTheNewOne() throws IOException {
        StoredImage sender = TestState.image(new MemoryStateStore(), SELF);
        RandomMetadataRecords records = new RandomMetadataRecords(new Random(91));
        MetadataImage image = grow(sender, MetadataImage.EMPTY, records, 30);
        List<SnapshotChunk> chunks = chunks(snapshots(sender), image.version(), 300);
        SnapshotMetadata anchor = at(image.version());

        MemoryStateStore store = new MemoryStateStore();
        GroupSnapshots receiver = snapshots(TestState.image(store, SELF));
        for (SnapshotChunk chunk : chunks) {
            receiver.stage(chunk);
        }
        MemoryStateStore staged = store.crashed(Integer.MAX_VALUE);
        assertEquals(MetadataImage.EMPTY, TestState.image(staged, SELF).load());
        GroupSnapshots afterCrash = snapshots(TestState.image(staged, SELF));
        afterCrash.install(anchor);
        assertEquals(
                image, TestState.image(staged.crashed(Integer.MAX_VALUE), SELF).load());
        afterCrash.install(anchor);
        assertEquals(image, TestState.image(staged, SELF).load(), "installed again");
    }

    @Test
    void anotherTransferStartsFromTheBeginning() throws IOException {
        StoredImage sender = TestState.image(new MemoryStateStore(), SELF);
        RandomMetadataRecords records = new RandomMetadataRecords(new Random(92));
        MetadataImage image = grow(sender, MetadataImage.EMPTY, records, 30);
        List<SnapshotChunk> abandoned = chunks(snapshots(sender), image.version(), 50);
        image = grow(sender, image, records, 5);
        StoredImage receiver = TestState.image(new MemoryStateStore(), SELF);
        snapshots(receiver).stage(abandoned.getFirst());
        snapshots(receiver).stage(abandoned.get(1));
        for (SnapshotChunk chunk : chunks(snapshots(sender), image.version(), 400)) {
            snapshots(receiver).stage(chunk);
        }
        snapshots(receiver).install(at(image.version()));
        assertEquals(image, receiver.load());
    }

    @Test
    void whatIsNotTheStateAtTheAnchorIsRejected() throws IOException {
        StoredImage sender = TestState.image(new MemoryStateStore(), SELF);
        MetadataImage image = grow(sender, MetadataImage.EMPTY, new RandomMetadataRecords(new Random(93)), 30);
        long index = image.version();
        assertThrows(IOException.class, () -> snapshots(sender).open(at(index + 1)), "rows of another place");

        StoredImage receiver = TestState.image(new MemoryStateStore(), SELF);
        assertThrows(IOException.class, () -> snapshots(receiver).install(at(index)), "nothing was received");
        List<SnapshotChunk> chunks = chunks(snapshots(sender), index, 100);
        snapshots(receiver).stage(chunks.getFirst());
        assertThrows(IOException.class, () -> snapshots(receiver).install(at(index)), "not all was received");
        SnapshotChunk last = chunks.getLast();
        snapshots(receiver).stage(last);
        assertThrows(IOException.class, () -> snapshots(receiver).install(at(index)), "a chunk is missing");
        snapshots(receiver).stage(new SnapshotChunk(at(index), 0, new byte[] {RowCodec.VERSION, 0, 0, 0, 9}, true));
        assertThrows(IOException.class, () -> snapshots(receiver).install(at(index)), "cut off");
        snapshots(receiver).stage(new SnapshotChunk(at(index), 0, new byte[] {RowCodec.VERSION + 1}, true));
        assertThrows(IOException.class, () -> snapshots(receiver).install(at(index)), "another format");
        assertEquals(MetadataImage.EMPTY, receiver.load());
    }

    @Test
    void aReaderMayBeClosedAfterTheDatabase() throws IOException {
        RocksStateStore rocks = RocksStateStore.open(new NioFileIo(), directory);
        StoredImage sender = TestState.image(rocks, SELF);
        MetadataImage image = grow(sender, MetadataImage.EMPTY, new RandomMetadataRecords(new Random(94)), 30);
        SnapshotReader reader = snapshots(sender).open(at(image.version()));
        reader.read(10);
        rocks.close();
        reader.close();
    }

    @Test
    void anInstalledSnapshotSurvivesTheLossOfTheDatabase() throws IOException {
        StoredImage sender = TestState.image(new MemoryStateStore(), SELF);
        MetadataImage image = grow(sender, MetadataImage.EMPTY, new RandomMetadataRecords(new Random(95)), 30);
        SnapshotFiles files = TestState.snapshots();
        GroupSnapshots receiver =
                snapshots(new StoredImage(new MemoryStateStore(), files, SELF, FeatureRange.SUPPORTED));
        for (SnapshotChunk chunk : chunks(snapshots(sender), image.version(), 100)) {
            receiver.stage(chunk);
        }
        receiver.install(at(image.version()));

        StoredImage rebuilt = new StoredImage(new MemoryStateStore(), files, SELF, FeatureRange.SUPPORTED);
        assertEquals(image, rebuilt.load());
        assertEquals(placedHere(image), rebuilt.tasks().keySet());
        assertFalse(rebuilt.tasks().containsValue(ReplicaTask.DELETE));
    }
}
