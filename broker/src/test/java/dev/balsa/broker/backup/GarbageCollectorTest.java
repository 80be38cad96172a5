package dev.balsa.broker.backup;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.cluster.health.Problem;
import dev.balsa.broker.config.ConfigReader;
import dev.balsa.broker.controller.CommandReply;
import dev.balsa.broker.controller.CommandResult;
import dev.balsa.broker.controller.Controller;
import dev.balsa.broker.controller.ControllerCommand;
import dev.balsa.broker.metadata.BackupState;
import dev.balsa.broker.metadata.ConfigScope;
import dev.balsa.broker.metadata.FeatureLevel;
import dev.balsa.broker.metadata.ImageBuilder;
import dev.balsa.broker.metadata.LogTruncation;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataRecords;
import dev.balsa.broker.metadata.OwnershipEpoch;
import dev.balsa.broker.metadata.PartitionImage;
import dev.balsa.broker.objectstore.ObjectKeys;
import dev.balsa.broker.objectstore.StoredObjects;
import dev.balsa.broker.server.BrokerSettings;
import dev.balsa.broker.testing.ManualClock;
import dev.balsa.broker.testing.SimulatedObjects;
import dev.balsa.log.RemoteSegment;
import dev.balsa.log.SegmentExtent;
import dev.balsa.proto.internal.v1.BackupContents;
import dev.balsa.proto.internal.v1.BackupManifest;
import dev.balsa.proto.internal.v1.CommittedLogStart;
import dev.balsa.proto.internal.v1.MetadataRecord;
import dev.balsa.proto.internal.v1.PartitionBackup;
import dev.balsa.proto.internal.v1.StoredBackupJob;
import dev.balsa.proto.internal.v1.StoredObject;
import dev.balsa.proto.v1.BackupJob;
import dev.balsa.proto.v1.BackupJobState;
import dev.balsa.proto.v1.RestoreBackupRequest;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.testing.MemoryObjectStore;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class GarbageCollectorTest {
    private static final UUID TOPIC = new UUID(1, 1);
    private static final RaftGroupId GROUP = new RaftGroupId(1);
    private static final List<ReplicaId> REPLICAS =
            Stream.of(1, 2, 3).map(id -> new ReplicaId(id, new UUID(7, id))).toList();
    private static final long INTERVAL_MS = 300_000;

    private final ManualClock clock = new ManualClock();
    private final SimulatedObjects objects = new SimulatedObjects(clock);
    private final MemoryObjectStore store = objects.store;
    private final ObjectKeys keys = objects.keys();
    private final Cluster cluster = new Cluster(MetadataImage.EMPTY);
    private long nextToken;

    /** An active controller, and three brokers in term 1. */
    private final class Cluster implements Controller {
        private final GarbageCollector collector;
        private MetadataImage image;
        private List<Integer> logStarts = List.of(0, 0, 0);

        @SuppressWarnings("NullAway")
        Cluster(MetadataImage initial) {
            image = initial;
            var broker = new BackupDependencies(
                    this,
                    () -> image,
                    /* leaders= */ null,
                    /* peers= */ null,
                    NoStorePeers.create(),
                    objects,
                    assertDoesNotThrow(new ConfigReader(BrokerSettings.OPTIONS)::read),
                    objects::schedule,
                    clock,
                    clock,
                    () -> new UUID(0, ++nextToken));
            collector = new GarbageCollector(
                    broker,
                    (id, _) -> CompletableFuture.completedFuture(List.of(CommittedLogStart.newBuilder()
                            .setGroupId(GROUP.value())
                            .setTerm(1)
                            .setOffset(logStarts.get(id - 1))
                            .build())));
        }

        void commit(MetadataRecord... records) {
            image = new ImageBuilder(image)
                    .version(image.version() + 1)
                    .applyAll(List.of(records))
                    .image();
        }

        void change(BackupState state) {
            commit(MetadataRecords.backupsChanged(state));
        }

        void runAfter(long ms) {
            clock.advanceMs(ms);
            for (int i = 0; i < 2_000; i++) {
                collector.tick();
                objects.step();
            }
        }

        @Override
        public CompletableFuture<CommandReply> submit(ControllerCommand command, long deadlineNanos) {
            switch (command) {
                case ControllerCommand.AdvanceOwnership(OwnershipEpoch epoch) ->
                    commit(MetadataRecords.ownershipAdvanced(epoch));
                case ControllerCommand.ForgetDeletedTopics(List<UUID> ids) ->
                    ids.forEach(id -> commit(MetadataRecords.tieredTopicChanged(id, true)));
                case ControllerCommand.ChangeBackups backups ->
                    change(assertDoesNotThrow(() -> backups.change().apply(image)));
                default -> throw new AssertionError(command);
            }
            return CompletableFuture.completedFuture(
                    new CommandReply(new CommandResult.ClusterChanged(), image.version()));
        }

        @Override
        public CompletableFuture<MetadataImage> read(long deadlineNanos) {
            return CompletableFuture.completedFuture(image);
        }

        @Override
        public int leadingTerm() {
            return 1;
        }

        String failure() {
            return collector.problem().map(Problem::message).orElse("");
        }
    }

    @BeforeEach
    void createTopic() throws IOException {
        cluster.commit(
                MetadataRecords.featureLevelRaised(FeatureLevel.LATEST),
                MetadataRecords.topicCreated("events", TOPIC, 3, new TreeMap<>()),
                MetadataRecords.partitionCreated(TOPIC, new PartitionImage(0, GROUP, REPLICAS)),
                MetadataRecords.tieredTopicChanged(TOPIC, false));
        for (int offset = 0; offset < 30; offset += 10) {
            put(segment(TOPIC, offset));
        }
    }

    @Test
    void deletesWholeSegmentsBelowTheLogStartOfAMajority() {
        cluster.logStarts = List.of(30, 19, 0);
        cluster.runAfter(0);
        assertSegments(10, 20);
    }

    @Test
    void ignoresReplicasFromBeforeAForcedRecovery() {
        cluster.commit(MetadataRecords.partitionTruncated(GROUP, new LogTruncation(2, 5)));
        cluster.logStarts = List.of(30, 30, 30);
        cluster.runAfter(0);
        assertSegments(0, 10, 20);
    }

    @Test
    void waitsOnlyForTheBackupThatWasRunning() throws IOException {
        start(job("a"));
        cluster.logStarts = List.of(20, 20, 20);
        cluster.runAfter(0);
        assertSegments(0, 10, 20);

        complete("a", segment(TOPIC, 10));
        start(job("b"));
        cluster.logStarts = List.of(30, 30, 30);
        cluster.runAfter(0);
        assertSegments(10, 20);

        complete("b");
        delete("a");
        cluster.runAfter(0);
        assertSegments();
    }

    @Test
    void keepsSharedAndRunningBackupDataAndRemovesLateManifests() throws IOException {
        start(job("a"));
        complete("a", data("a/own"), data("a/shared"));
        start(job("b"));
        put(data("b/abandoned"));
        complete("b", data("a/shared"));
        delete("a");
        start(job("c"));
        put(data("c/uploading"));
        cluster.runAfter(0);
        assertEquals(
                Stream.of("a/shared", "b/contents", "b/partition", "c/uploading")
                        .map(this::data)
                        .toList(),
                stored(keys.backupData()));

        cluster.change(cluster.image.backups().withAbandoned("z"));
        cluster.runAfter(0);
        put(keys.manifest("z"));
        List<String> reads = new ArrayList<>();
        store.setFaults(call -> {
            if (call.operation() == MemoryObjectStore.Operation.GET
                    && !call.key().contains("/ownership/")) {
                reads.add(call.key());
            }
            return MemoryObjectStore.Outcome.SUCCEED;
        });
        cluster.runAfter(INTERVAL_MS);
        assertEquals(List.of(keys.manifest("b")), stored(ObjectKeys.MANIFESTS));
        assertEquals(Set.of(keys.manifest("b")), Set.copyOf(reads), "an idle pass reads no contents");
    }

    @ParameterizedTest
    @ValueSource(strings = {"contents", "partition"})
    void keepsEverythingWhileABackupIsUnreadable(String part) throws IOException {
        start(job("a"));
        complete("a", segment(TOPIC, 0));
        store.corrupt(data("a/" + part), 3);
        cluster.logStarts = List.of(30, 30, 30);
        cluster.runAfter(0);
        assertSegments(0, 10, 20);
        assertTrue(cluster.failure().contains(part), cluster::failure);

        delete("a");
        cluster.runAfter(0);
        assertSegments();
        assertEquals(List.of(), stored(keys.backupData()));
        assertEquals("", cluster.failure());
    }

    @Test
    void distrustsAListingDuringWhichBackupsChanged() throws IOException {
        start(job("a"));
        complete("a", data("a/shared"));
        List<String> listings = new ArrayList<>();
        store.setFaults(call -> {
            if (call.operation() == MemoryObjectStore.Operation.LIST) {
                listings.add(call.key());
                if (call.key().startsWith(ObjectKeys.MANIFESTS) && listings.contains(keys.backupData())) {
                    store.setDown(false);
                    start(job("b"));
                    complete("b", data("a/shared"));
                    delete("a");
                    Map<String, byte[]> missed = store.contents(keys.manifest("b"));
                    stored(ObjectKeys.MANIFESTS).forEach(store::lose);
                    objects.schedule(
                            () -> missed.forEach((key, bytes) -> assertDoesNotThrow(() -> store.put(key, bytes))), 0);
                }
            }
            return MemoryObjectStore.Outcome.SUCCEED;
        });
        cluster.runAfter(0);
        assertEquals(List.of(data("a/shared")), stored(keys.backupData("a")));
    }

    @Test
    void collectsWhileBackupsFollowEachOther() throws IOException {
        String abandoned = put(data("abandoned/chunk")).getKey();
        int keep = 20;
        for (int id = 100; id < 200; id++) {
            start(job("b" + id));
            complete("b" + id, data("b100/shared"));
            String expired = "b" + (id - keep);
            StoredObjects.deleteManifest(store, keys.manifest(expired));
            cluster.change(cluster.image.backups().withDeleted(expired).withRemoved(expired));
            for (int step = 0; id >= 100 + keep && step < 7; step++) {
                cluster.collector.tick();
                objects.step();
            }
        }

        assertEquals(List.of(), stored(abandoned));
        assertEquals(List.of(data("b100/shared")), stored(keys.backupData("b100")));
    }

    @Test
    void aLongPassKeepsRenewingOwnership() throws IOException {
        cluster.runAfter(0);
        for (int i = 3; i < 400; i++) {
            put(segment(TOPIC, 10L * i));
        }
        cluster.logStarts = List.of(3_990, 3_990, 3_990);
        long before = cluster.image.ownershipEpoch().sequence();

        for (int step = 0; step < 100; step++) {
            clock.advanceMs(INTERVAL_MS / 20);
            cluster.collector.tick();
            objects.step();
        }

        assertTrue(cluster.image.ownershipEpoch().sequence() >= before + 3);
    }

    @Test
    void aDeletedTopicOutlastsLateUploadsAndSparesOtherIds() throws IOException {
        String unknown = put(segment(new UUID(2, 2), 0)).getKey();
        for (int i = 0; i < 1_500; i++) {
            put(segment(TOPIC, 10L * i));
        }
        cluster.commit(MetadataRecords.topicDeleted(TOPIC));
        cluster.runAfter(0);
        assertEquals(List.of(unknown), stored(keys.topics()));
        cluster.runAfter(INTERVAL_MS);
        put(segment(TOPIC, 30));
        cluster.runAfter(GarbageCollector.DELETED_TOPIC_GRACE.toMillis());
        cluster.runAfter(INTERVAL_MS);
        assertEquals(List.of(unknown), stored(keys.topics()));
        assertEquals(Set.of(TOPIC), cluster.image.tieredTopics());

        cluster.runAfter(GarbageCollector.DELETED_TOPIC_GRACE.toMillis());
        assertEquals(Set.of(), cluster.image.tieredTopics());
    }

    @Test
    void keepsTheCopiesOfARestoreUntilItIsAbandoned() {
        start(job("a").setRestore(RestoreBackupRequest.getDefaultInstance()));
        cluster.commit(MetadataRecords.topicDeleted(TOPIC));
        cluster.runAfter(0);
        assertSegments(0, 10, 20);
        end(BackupJobState.BACKUP_JOB_STATE_FAILED);
        cluster.runAfter(0);
        assertSegments();
    }

    @Test
    void deletesFromAFullStore() {
        cluster.runAfter(0);
        store.setFaults(call -> call.operation() == MemoryObjectStore.Operation.PUT
                ? MemoryObjectStore.Outcome.FAIL
                : MemoryObjectStore.Outcome.SUCCEED);
        cluster.logStarts = List.of(30, 30, 30);
        cluster.runAfter(INTERVAL_MS);
        assertSegments();
        assertEquals(2, cluster.image.ownershipEpoch().sequence());
    }

    @Test
    void aRecoveredCopyDeletesNothingUntilItTakesOver() {
        Cluster copy = recoveredCopy();
        cluster.runAfter(INTERVAL_MS);
        copy.runAfter(3 * INTERVAL_MS);
        assertSegments(0, 10, 20);
        assertTrue(copy.failure().contains("object.store.takeover=2`"), copy::failure);
        assertEquals("", cluster.failure());

        copy.commit(MetadataRecords.configsChanged(
                ConfigScope.CLUSTER, new TreeMap<>(Map.of("object.store.takeover", "2"))));
        copy.runAfter(0);
        assertSegments();
        cluster.runAfter(INTERVAL_MS);
        assertTrue(cluster.failure().contains("object.store.takeover=3`"), cluster::failure);
    }

    @Test
    void aRecoveredClusterResumesIfTheOriginalIsGone() {
        recoveredCopy().runAfter(2 * INTERVAL_MS);
        assertSegments();
    }

    @Test
    void anIdleClusterOutbidsACopyInAVersionedStore() {
        store.setVersioned(true);
        cluster.runAfter(0);
        var copy = new Cluster(cluster.image);
        copy.commit(MetadataRecords.topicDeleted(TOPIC));
        runTogether(30, cluster);
        assertEquals(2, cluster.image.ownershipEpoch().sequence(), "one epoch at the start, and one for the segments");
        copy.commit(MetadataRecords.ownershipAdvanced(cluster.image.ownershipEpoch()));

        runTogether(30, copy, cluster);

        assertSegments(0, 10, 20);
        assertTrue(copy.failure().contains("object.store.takeover"), copy::failure);
        assertEquals("", cluster.failure());
        cluster.logStarts = List.of(10, 10, 10);
        cluster.runAfter(INTERVAL_MS);
        assertSegments(10, 20);
    }

    @Test
    void aNewControllerCollectsInAVersionedStoreAfterThreePolls() {
        store.setVersioned(true);
        cluster.runAfter(0);
        var successor = new Cluster(cluster.image);
        successor.logStarts = List.of(30, 30, 30);

        runTogether(3, successor);
        assertSegments(0, 10, 20);
        runTogether(2, successor);

        assertSegments();
    }

    @Test
    void anEarlierStateNoticesLaterUploadsInAVersionedStore() throws IOException {
        store.setVersioned(true);
        for (int pass = 0; pass < 3; pass++) {
            cluster.runAfter(INTERVAL_MS);
        }
        var earlier = new Cluster(cluster.image);
        put(segment(TOPIC, 30));
        cluster.runAfter(INTERVAL_MS);
        cluster.runAfter(INTERVAL_MS);

        earlier.commit(MetadataRecords.topicDeleted(TOPIC));
        for (int pass = 0; pass < 5; pass++) {
            earlier.runAfter(INTERVAL_MS);
        }

        assertSegments(0, 10, 20, 30);
    }

    private void runTogether(int minutes, Cluster... clusters) {
        for (long ms = 0; ms < minutes * 60_000L; ms += SimulatedObjects.LATENCY_MS) {
            Stream.of(clusters).forEach(each -> each.collector.tick());
            objects.step();
        }
    }

    private Cluster recoveredCopy() {
        cluster.runAfter(0);
        var copy = new Cluster(cluster.image);
        copy.commit(MetadataRecords.directoriesFenced(REPLICAS.subList(1, 3)), MetadataRecords.topicDeleted(TOPIC));
        copy.runAfter(0);
        assertSegments(0, 10, 20);
        return copy;
    }

    private static StoredBackupJob.Builder job(String id) {
        return StoredBackupJob.newBuilder()
                .setJob(BackupJob.newBuilder()
                        .setJobId(id)
                        .setBackupId(id)
                        .setState(BackupJobState.BACKUP_JOB_STATE_RUNNING));
    }

    private void start(StoredBackupJob.Builder job) {
        cluster.change(assertDoesNotThrow(() -> cluster.image.backups().started(job.build())));
    }

    private void end(BackupJobState state) {
        StoredBackupJob.Builder job = cluster.image.backups().running().orElseThrow().toBuilder();
        job.getJobBuilder().setState(state);
        cluster.change(cluster.image.backups().withJob(job.build()));
    }

    private void delete(String id) {
        cluster.change(cluster.image.backups().withDeleted(id));
    }

    private void complete(String id, String... needed) throws IOException {
        var partition = PartitionBackup.newBuilder();
        for (String key : needed) {
            partition.addObjects(put(key));
        }
        var contents = BackupContents.newBuilder();
        contents.addTopicsBuilder()
                .setTopicId(TOPIC.toString())
                .addPartitionsBuilder()
                .setDescription(StoredObjects.write(
                        store, data(id + "/partition"), partition.build().toByteArray()));
        StoredObjects.writeManifest(
                store,
                keys.manifest(id),
                BackupManifest.newBuilder()
                        .setContents(StoredObjects.write(
                                store, data(id + "/contents"), contents.build().toByteArray()))
                        .build());
        end(BackupJobState.BACKUP_JOB_STATE_COMPLETE);
    }

    private StoredObject put(String key) throws IOException {
        return StoredObjects.write(store, key, new byte[1]);
    }

    private String data(String name) {
        return keys.backupData() + name;
    }

    private String segment(UUID topic, long baseOffset) {
        return keys.segmentIndex(
                        topic,
                        0,
                        new RemoteSegment(new SegmentExtent(baseOffset, baseOffset + 10, 1, 0, 0), -1, 1, -1, 0))
                .getKey();
    }

    private List<String> stored(String prefix) {
        return List.copyOf(store.contents(prefix).keySet());
    }

    private void assertSegments(int... baseOffsets) {
        assertEquals(
                IntStream.of(baseOffsets)
                        .mapToObj(offset -> segment(TOPIC, offset))
                        .toList(),
                stored(keys.topics()));
    }
}
