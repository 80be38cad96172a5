package dev.balsa.system.disaster;

import static dev.balsa.system.disaster.Shop.LEDGER;
import static dev.balsa.system.disaster.Shop.ORDERS;
import static dev.balsa.system.disaster.Shop.PROFILES;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.cluster.ProcessCluster;
import dev.balsa.cli.ExitCode;
import dev.balsa.client.IsolationLevel;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.ConfigAdmin;
import dev.balsa.client.admin.LostRange;
import dev.balsa.client.admin.NewTopic;
import dev.balsa.client.admin.OffsetSpec;
import dev.balsa.system.S3Server;
import dev.balsa.system.disaster.Shop.Item;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.S3Object;

/** Follows {@code docs/guides/cluster-is-gone.md} in a new cluster, with each kind of object removed in turn. */
@Tag("full")
@Timeout(300)
class ClusterIsGoneTest {
    private static final Path HOME = Path.of("target/clusters/cluster-is-gone").toAbsolutePath();
    private static final String OLD = "old";
    private static final String CHOOSE = "Choose a backup";
    private static final String CHECK = "Check the backup";
    private static final String PARTIAL = "If objects are lost";
    private static final String PAST_BACKUP = "If tiered topics have newer records";

    /** @param ends of the partitions, which are also the offsets of the group */
    private record Backup(String id, Map<TopicPartition, Long> ends) {}

    private record Gap(TopicPartition partition, long startOffset, long endOffset) {
        boolean holds(TopicPartition other, Item item) {
            return partition.equals(other) && item.offset() >= startOffset && item.offset() < endOffset;
        }
    }

    private static S3Server s3;
    private static S3Client bucket;
    private static Shop shop;
    private static String lostClusterId;
    private static Map<String, String> topicIds;
    private static Backup older;
    private static Backup newest;

    private final Map<String, byte[]> removed = new HashMap<>();
    private final List<Item> undecided = new ArrayList<>();
    private List<S3Object> survivors = List.of();
    private ProcessCluster cluster;
    private BalsaAdmin admin;
    private Runbook runbook;

    @BeforeAll
    static void loseACluster(@TempDir Path directory) throws Exception {
        s3 = S3Server.start(directory);
        bucket = s3.client();
        try (ProcessCluster lost = start("lost", OLD);
                BalsaAdmin admin = new BalsaAdmin(lost.clientOptions());
                Shop open = new Shop(lost.bootstrap(), admin)) {
            shop = open;
            lostClusterId = admin.describeCluster().clusterId();
            topicIds = new HashMap<>();
            admin.listTopics()
                    .forEach(topic -> topicIds.put(
                            topic.name(), admin.describeTopic(topic.name()).topicId()));
            shop.compactProfiles();
            shop.workOneDay();
            older = new Backup(backUp(lost, admin), shop.ends());
            shop.workOneDay();
            newest = new Backup(backUp(lost, admin), shop.ends());
            shop.workOneDay();
            lost.killAll();
        }
        // The newest backup in the store is another cluster's.
        try (ProcessCluster other = start("other", OLD);
                BalsaAdmin admin = new BalsaAdmin(other.clientOptions())) {
            admin.createTopic(new NewTopic("drill", 1, 1));
            backUp(other, admin);
        }
    }

    @AfterAll
    static void stopServer() {
        bucket.close();
        s3.close();
    }

    @BeforeEach
    void startANewCluster(@TempDir Path directory) throws IOException {
        cluster = start("new", "new-" + UUID.randomUUID());
        admin = new BalsaAdmin(cluster.clientOptions());
        runbook = new Runbook(directory, cluster.bootstrap(), "s3://" + S3Server.BUCKET + "/" + OLD, lostClusterId);
        survivors = objects();
    }

    @AfterEach
    void assertOldStoreIsUnchanged() throws IOException {
        admin.close();
        cluster.close();
        List<S3Object> found = objects();
        removed.forEach((key, content) ->
                bucket.putObject(request -> request.bucket(S3Server.BUCKET).key(key), RequestBody.fromBytes(content)));
        assertEquals(survivors, found);
    }

    @Test
    void intactStore() throws Exception {
        assertRestoresExactly(newest);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                ".*/markers/.*",
                "old/backups/.*",
                ".*\\.contents",
                ".*\\.metadata",
                ".*\\.rows",
                ".*\\.partition",
                "old/backup-copies/.*|.*\\.copy",
                ".*\\.idx",
            })
    void objectsWithoutRecordsAreNotMissed(String pattern) throws Exception {
        remove(keys(pattern));
        assertRestoresExactly(newest);
    }

    @Test
    void chunksThatWereTieredLaterAreRebuilt() throws Exception {
        remove(keys(LEDGER, "\\.entries"));
        assertRestoresExactly(newest);
    }

    @Test
    void backupWithoutManifestsGivesWayToTheOlderOne() throws Exception {
        remove(keys(".*/" + newest.id() + "\\.manifest"));
        assertRestoresExactly(older);
    }

    @ParameterizedTest
    @ValueSource(strings = {"contents", "metadata"})
    void unreadableBackupGivesWayToTheOlderOne(String kind) throws Exception {
        remove(keys(".*/" + newest.id() + "/.*\\." + kind + "(\\.copy)?"));
        // To describe a backup, the cluster reads both objects.
        assertNamesARemovedObject(runbook.follow(CHOOSE, ExitCode.FAILED));
        assertNamesARemovedObject(runbook.follow(CHECK, ExitCode.FAILED));
        assertNamesARemovedObject(runbook.follow(PARTIAL, ExitCode.FAILED));
        runbook.follow("If the backup cannot be read", ExitCode.OK);
        runbook.follow(CHECK, ExitCode.OK);
        runbook.follow("Restore", ExitCode.OK);
        assertResumes(older.ends(), older.ends(), List.of());
    }

    @Test
    void lostRowsCostOnlyTheOffsetsOfGroups() throws Exception {
        remove(keys(".*\\.rows(\\.copy)?"));
        List<LostRange> lost = restorePartially();
        assertEquals(List.of(""), lost.stream().map(LostRange::topic).distinct().toList());
        assertResumes(newest.ends(), Map.of(), List.of());
    }

    @Test
    void lostDescriptionCostsOnlyItsPartition() throws Exception {
        remove(keys(ORDERS, "\\.partition(\\.copy)?"));
        List<Gap> gaps = gaps(restorePartially());
        assertEquals(List.of(new Gap(ORDERS, 0, end(ORDERS))), gaps);
        assertResumes(newest.ends(), newest.ends(), gaps);
    }

    @Test
    void lostDescriptionSparesTheTieredSegments() throws Exception {
        long tieredEnd = keys(LEDGER, "\\.log").stream()
                .mapToLong(key -> range(LEDGER, key).endOffset())
                .filter(offset -> offset <= end(LEDGER))
                .max()
                .orElseThrow();
        remove(keys(LEDGER, "\\.partition(\\.copy)?"));
        List<Gap> gaps = gaps(restorePartially());
        assertEquals(List.of(new Gap(LEDGER, tieredEnd, end(LEDGER))), gaps);
        loseCommitsIn(gaps.getFirst());
        assertResumes(newest.ends(), newest.ends(), gaps);
    }

    @Test
    void lostChunkLeavesAGap() throws Exception {
        String key = keys(ORDERS, "\\.entries").get(1);
        remove(List.of(key));
        List<Gap> gaps = gaps(restorePartially());
        // The key has Raft indexes. Each of these entries holds one record.
        Gap indexes = range(ORDERS, key);
        long start = gaps.getFirst().startOffset();
        assertEquals(List.of(new Gap(ORDERS, start, start + indexes.endOffset() - indexes.startOffset())), gaps);
        assertResumes(newest.ends(), newest.ends(), gaps);
    }

    @Test
    void lostCompactedChunkLeavesAGap() throws Exception {
        List<String> keys = keys(PROFILES, "\\.compacted");
        remove(keys);
        List<Gap> gaps = gaps(restorePartially());
        assertEquals(
                List.of(new Gap(
                        PROFILES,
                        range(PROFILES, keys.getFirst()).startOffset(),
                        range(PROFILES, keys.getLast()).endOffset())),
                gaps);
        assertResumes(newest.ends(), newest.ends(), gaps);
    }

    @Test
    void lostSegmentLeavesAGap() throws Exception {
        String key = keys(LEDGER, "\\.log").get(1);
        remove(List.of(key));
        List<Gap> gaps = gaps(restorePartially());
        assertEquals(List.of(range(LEDGER, key)), gaps);
        assertResumes(newest.ends(), newest.ends(), gaps);
    }

    @Test
    void restoreContinuesPastTheBackupWithoutIndexes() throws Exception {
        remove(keys(".*\\.idx"));
        choose(newest);
        runbook.follow(CHECK, ExitCode.OK, "--past-backup");
        runbook.follow(PAST_BACKUP, ExitCode.OK);
        assertResumes(tieredEnds(), newest.ends(), List.of());
    }

    @Test
    void restoreContinuesPastALostSegment() throws Exception {
        String key = keys(LEDGER, "\\.log").reversed().get(1);
        Gap gap = range(LEDGER, key);
        assertTrue(gap.startOffset() > end(LEDGER), key);
        remove(List.of(key));
        choose(newest);
        runbook.follow(PAST_BACKUP, ExitCode.PARTIAL, "--partial");
        assertEquals(List.of(gap), gaps(lost()));
        loseCommitsIn(gap);
        assertResumes(tieredEnds(), newest.ends(), List.of(gap));
    }

    /** Without a description that knows their outcome, transactions are aborted if their markers are lost. */
    private void loseCommitsIn(Gap gap) {
        undecided.addAll(shop.committed(LEDGER, gap.endOffset()));
        undecided.removeAll(shop.committed(LEDGER, gap.startOffset()));
    }

    private void choose(Backup backup) throws Exception {
        String output = runbook.follow(CHOOSE, ExitCode.OK);
        assertTrue(output.contains(backup.id()), output);
    }

    private void assertRestoresExactly(Backup backup) throws Exception {
        choose(backup);
        runbook.follow(CHECK, ExitCode.OK);
        assertEquals(List.of(), admin.listTopics());
        runbook.follow("Restore", ExitCode.OK);
        assertResumes(backup.ends(), backup.ends(), List.of());
    }

    private List<LostRange> restorePartially() throws Exception {
        choose(newest);
        assertNamesARemovedObject(runbook.follow(CHECK, ExitCode.FAILED));
        runbook.follow("Restore", ExitCode.FAILED);
        assertEquals(List.of(), admin.listTopics());
        assertNamesARemovedObject(runbook.follow(PARTIAL, ExitCode.PARTIAL));
        return lost();
    }

    private void assertNamesARemovedObject(String output) {
        assertTrue(removed.keySet().stream().anyMatch(key -> output.contains(key.substring(OLD.length() + 1))), output);
    }

    private void assertResumes(Map<TopicPartition, Long> ends, Map<TopicPartition, Long> groupOffsets, List<Gap> gaps)
            throws Exception {
        runbook.follow("Resume service", ExitCode.OK);
        assertEquals(groupOffsets, admin.groups().committed(Shop.GROUP));
        admin.configs()
                .alter(
                        ConfigAdmin.Scope.GROUP,
                        "workers",
                        Map.of("share.isolation.level", "read_committed"),
                        List.of());
        ends.forEach((partition, end) -> {
            assertEquals(end, admin.listOffset(partition, new OffsetSpec.Latest(), IsolationLevel.READ_COMMITTED));
            List<Item> expected = shop.committed(partition, end).stream()
                    .filter(item -> !partition.equals(LEDGER) || !undecided.contains(item))
                    .filter(item -> gaps.stream().noneMatch(gap -> gap.holds(partition, item)))
                    .toList();
            assertEquals(expected, Readers.balsa(cluster.bootstrap(), partition, end), partition::toString);
            assertEquals(expected, Readers.kafka(cluster.kafkaBootstrap(), partition, end), partition::toString);
            if (!expected.isEmpty()
                    && gaps.stream().anyMatch(gap -> gap.partition().equals(partition))) {
                assertEquals(
                        expected,
                        Readers.queue(
                                cluster.bootstrap(),
                                "workers",
                                partition,
                                expected.getLast().offset()));
            }
        });
    }

    private List<LostRange> lost() {
        return admin.backups().status().jobs().getFirst().lost();
    }

    private static List<Gap> gaps(List<LostRange> lost) {
        return lost.stream()
                .map(range -> new Gap(
                        new TopicPartition(range.topic(), range.partition()), range.startOffset(), range.endOffset()))
                .toList();
    }

    private static long end(TopicPartition partition) {
        return requireNonNull(newest.ends().get(partition));
    }

    private static Map<TopicPartition, Long> tieredEnds() {
        Map<TopicPartition, Long> ends = new HashMap<>(newest.ends());
        ends.put(LEDGER, range(LEDGER, keys(LEDGER, "\\.log").getLast()).endOffset());
        assertTrue(requireNonNull(ends.get(LEDGER)) > end(LEDGER));
        return ends;
    }

    /** The name of an object with records begins with its range. */
    private static Gap range(TopicPartition partition, String key) {
        String[] parts = name(key).split("-", -1);
        return new Gap(partition, Long.parseLong(parts[0]), Long.parseLong(parts[1]));
    }

    private static String name(String key) {
        return key.substring(key.lastIndexOf('/') + 1);
    }

    private static List<String> keys(TopicPartition partition, String suffix) {
        return keys(".*/" + topicIds.get(partition.topic()) + "/" + partition.partition() + "/.*" + suffix);
    }

    /** Sorted by name, and never empty. */
    private static List<String> keys(String pattern) {
        List<String> keys = objects().stream()
                .map(S3Object::key)
                .filter(key -> key.matches(pattern))
                .sorted(Comparator.comparing(ClusterIsGoneTest::name))
                .toList();
        assertFalse(keys.isEmpty(), pattern);
        return keys;
    }

    private void remove(List<String> keys) {
        for (String key : keys) {
            removed.put(
                    key,
                    bucket.getObjectAsBytes(
                                    request -> request.bucket(S3Server.BUCKET).key(key))
                            .asByteArray());
            bucket.deleteObject(request -> request.bucket(S3Server.BUCKET).key(key));
        }
        survivors = objects();
    }

    /** Each has its size, content hash and time of modification. */
    private static List<S3Object> objects() {
        return bucket
                .listObjectsV2Paginator(
                        request -> request.bucket(S3Server.BUCKET).prefix(OLD + "/"))
                .contents()
                .stream()
                .filter(object -> !object.key().endsWith("/"))
                .toList();
    }

    private static String backUp(ProcessCluster cluster, BalsaAdmin admin) throws IOException {
        cluster.balsa("backup", "create").expectSuccess();
        return admin.backups().status().jobs().getFirst().backupId();
    }

    private static ProcessCluster start(String name, String prefix) throws IOException {
        List<String> configs = new ArrayList<>(List.of(
                "journal.file.bytes=4MiB",
                "offsets.topic.num.partitions=1",
                "transaction.state.log.num.partitions=1",
                "log.retention.check.interval.ms=200"));
        s3.brokerOptions(prefix).forEach((key, value) -> configs.add(key + "=" + value));
        ProcessCluster cluster =
                ProcessCluster.in(HOME.resolve(name), 1, configs).environment(s3.environment());
        cluster.up();
        return cluster;
    }
}
