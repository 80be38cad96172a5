package dev.balsa.broker.controller;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.balsa.broker.metadata.ImageBuilder;
import dev.balsa.broker.metadata.MetadataDelta;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataRecords;
import dev.balsa.broker.metadata.PartitionAssignment;
import dev.balsa.broker.metadata.RandomMetadataRecords;
import dev.balsa.broker.metadata.ReplicaTask;
import dev.balsa.broker.replication.statemachine.Checkpoint;
import dev.balsa.broker.replication.store.RocksStateStore;
import dev.balsa.broker.testing.TestState;
import dev.balsa.log.io.NioFileIo;
import dev.balsa.proto.internal.v1.MetadataRecord;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.testing.MemoryStateStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class StoredImageTest {
    private static final ReplicaId SELF = new ReplicaId(0, new UUID(0, 0));

    @TempDir
    Path directory;

    private static MetadataImage apply(StoredImage store, MetadataImage image, List<MetadataRecord> records)
            throws IOException {
        ImageBuilder builder =
                new ImageBuilder(image).version(image.version() + 1).applyAll(records);
        MetadataDelta delta = builder.delta();
        TestState.save(store, delta);
        return delta.image();
    }

    @ParameterizedTest
    @ValueSource(longs = {31, 32, 33})
    void aReopenedImageIsTheSame(long seed) throws IOException {
        RandomMetadataRecords random = new RandomMetadataRecords(new Random(seed));
        MetadataImage image = MetadataImage.EMPTY;
        for (int restart = 0; restart < 3; restart++) {
            try (RocksStateStore rocks = RocksStateStore.open(new NioFileIo(), directory)) {
                StoredImage store = TestState.image(rocks, SELF);
                assertEquals(image, store.load(), "seed " + seed + " restart " + restart);
                for (int round = 0; round < 100; round++) {
                    image = apply(store, image, random.next(image));
                }
                assertEquals(image, store.load(), "seed " + seed + " restart " + restart);
            }
        }
    }

    /** A copy of an open database's files serves as a crash image. */
    @Test
    void aCrashLeavesAPrefixFromWhichReplayLeadsToTheSameImage() throws IOException {
        RandomMetadataRecords random = new RandomMetadataRecords(new Random(41));
        List<List<MetadataRecord>> log = new ArrayList<>();
        MetadataImage image = MetadataImage.EMPTY;
        Path live = directory.resolve("live");
        Path dead = directory.resolve("dead");
        try (RocksStateStore rocks = RocksStateStore.open(new NioFileIo(), live)) {
            StoredImage store = TestState.image(rocks, SELF);
            for (int round = 0; round < 200; round++) {
                List<MetadataRecord> records = random.next(image);
                log.add(records);
                image = apply(store, image, records);
                if (round == 120) {
                    rocks.flush();
                }
            }
            copy(live, dead);
        }
        try (RocksStateStore rocks = RocksStateStore.open(new NioFileIo(), dead)) {
            StoredImage store = TestState.image(rocks, SELF);
            MetadataImage survived = store.load();
            assertEquals(121, survived.version(), "exactly the flushed state survives");
            for (int i = (int) survived.version(); i < log.size(); i++) {
                survived = apply(store, survived, log.get(i));
            }
            assertEquals(image, survived);
            assertEquals(image, store.load());
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {51, 52, 53, 54})
    void tasksArePersistedAtomicallyWithTheirRecords(long seed) throws IOException {
        Random random = new Random(seed);
        RandomMetadataRecords records = new RandomMetadataRecords(random);
        List<List<MetadataRecord>> log = new ArrayList<>();
        List<Map<RaftGroupId, ReplicaTask>> tasksAt = new ArrayList<>(List.of(Map.of()));
        MemoryStateStore memory = new MemoryStateStore();
        StoredImage store = TestState.image(memory, SELF);
        MetadataImage image = MetadataImage.EMPTY;
        TreeMap<RaftGroupId, ReplicaTask> expected = new TreeMap<>();
        for (int round = 0; round < 60; round++) {
            log.add(records.next(image));
            Set<RaftGroupId> before = placedHere(image);
            image = apply(store, image, log.getLast());
            Set<RaftGroupId> after = placedHere(image);
            after.stream()
                    .filter(group -> !before.contains(group))
                    .forEach(group -> expected.put(group, ReplicaTask.CREATE));
            before.stream()
                    .filter(group -> !after.contains(group))
                    .forEach(group -> expected.put(group, ReplicaTask.DELETE));
            tasksAt.add(new TreeMap<>(expected));
            assertEquals(expected, store.tasks(), "seed " + seed + " round " + round);
        }
        StoredImage survivor = TestState.image(memory.crashed(random.nextInt(60)), SELF);
        assertEquals(tasksAt.get((int) survivor.load().version()), survivor.tasks(), "seed " + seed);
    }

    @Test
    void onlyCompletedTaskIsRemoved() throws IOException {
        StoredImage store = TestState.image(new MemoryStateStore(), SELF);
        RandomMetadataRecords random = new RandomMetadataRecords(new Random(61));
        MetadataImage image = MetadataImage.EMPTY;
        while (store.tasks().isEmpty()) {
            image = apply(store, image, random.next(image));
        }
        RaftGroupId group = store.tasks().firstKey();
        PartitionAssignment placed = Objects.requireNonNull(image.partition(group));
        apply(store, image, List.of(MetadataRecords.topicDeleted(placed.topicId())));

        store.taskDone(group, ReplicaTask.CREATE);
        assertEquals(
                ReplicaTask.DELETE,
                store.tasks().get(group),
                "completing the creation must not clear a later deletion");
        store.taskDone(group, ReplicaTask.DELETE);
        assertFalse(store.tasks().containsKey(group));
    }

    private static Set<RaftGroupId> placedHere(MetadataImage image) {
        Set<RaftGroupId> placed = new TreeSet<>();
        for (PartitionAssignment assignment : image.partitions().values()) {
            if (image.placedReplicas(assignment.partition()).contains(SELF)) {
                placed.add(assignment.partition().group());
            }
        }
        return placed;
    }

    private static void copy(Path from, Path to) throws IOException {
        Files.createDirectories(to);
        try (Stream<Path> files = Files.list(from)) {
            for (Path file : files.toList()) {
                if (!file.endsWith("LOCK")) {
                    Files.copy(file, to.resolve(file.getFileName()));
                }
            }
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {71, 72, 73})
    void aLateCheckpointCoversManyEntriesAndRevivesNoFinishedTask(long seed) throws IOException {
        MemoryStateStore memory = new MemoryStateStore();
        StoredImage store = TestState.image(memory, SELF);
        RandomMetadataRecords random = new RandomMetadataRecords(new Random(seed));
        MetadataImage image = MetadataImage.EMPTY;
        for (int index = 1; index <= 300; index++) {
            MetadataDelta delta = new ImageBuilder(image)
                    .version(index)
                    .applyAll(random.next(image))
                    .delta();
            image = delta.image();
            store.addTasks(delta);
            for (var task : delta.tasksFor(SELF).entrySet()) {
                store.taskDone(task.getKey(), task.getValue());
            }
            if (index % 20 == 0) {
                store.save(new Checkpoint<>(index, image));
                assertEquals(image, TestState.image(memory, SELF).load(), "seed " + seed);
                assertEquals(Map.of(), store.tasks(), "seed " + seed);
            }
        }
    }
}
