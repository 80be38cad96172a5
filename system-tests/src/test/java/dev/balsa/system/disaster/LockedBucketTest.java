package dev.balsa.system.disaster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.objectstore.ManifestListing;
import dev.balsa.broker.objectstore.ObjectKeys;
import dev.balsa.broker.objectstore.StoredObjects;
import dev.balsa.chaos.cluster.ProcessCluster;
import dev.balsa.cli.ExitCode;
import dev.balsa.client.IsolationLevel;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.admin.BackupJob;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.OffsetSpec;
import dev.balsa.log.io.ObjectStore;
import dev.balsa.proto.internal.v1.StoredObject;
import dev.balsa.system.S3Server;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.ObjectLockRetentionMode;
import software.amazon.awssdk.services.s3.model.ObjectVersion;
import software.amazon.awssdk.services.s3.model.S3Exception;

/**
 * Deletes or overwrites every object in a locked MinIO bucket, loses the cluster, and follows the runbook. The brokers
 * have only the policies that the guides give.
 */
@Tag("full")
@Timeout(600)
class LockedBucketTest {
    private static final Path HOME = Path.of("target/clusters/locked-bucket").toAbsolutePath();
    private static final String BUCKET = "my-bucket";
    private static final String URL = "s3://my-bucket/balsa";

    @TempDir
    Path directory;

    @Test
    void everyRecordAndOffsetOfTheLastBackupComesBack() throws Exception {
        try (S3Server s3 = S3Server.startInstalled(directory.resolve("s3"), "minio", "minio", "mc");
                S3Client root = s3.client()) {
            root.createBucket(request -> request.bucket(BUCKET).objectLockEnabledForBucket(true));
            retain(root, ObjectLockRetentionMode.GOVERNANCE, 1);
            Shop shop;
            String clusterId;
            Map<TopicPartition, Long> ends;
            Instant protectedUntil;
            try (ProcessCluster lost = start(s3, "lost", URL, "backup.md");
                    BalsaAdmin admin = new BalsaAdmin(lost.clientOptions());
                    Shop open = new Shop(lost.bootstrap(), admin)) {
                shop = open;
                clusterId = admin.describeCluster().clusterId();
                shop.compactProfiles();
                shop.workOneDay();
                backUp(lost, admin, 1);
                retain(root, ObjectLockRetentionMode.COMPLIANCE, 2);
                shop.workOneDay();
                backUp(lost, admin, 2);
                retain(root, ObjectLockRetentionMode.COMPLIANCE, 30);
                shop.workOneDay();
                protectedUntil = backUp(lost, admin, 30);
                ends = shop.ends();
                shop.workOneDay();
                lost.killAll();
            }

            Instant before = Instant.now();
            attack(root);

            try (ProcessCluster cluster = start(
                            s3,
                            "new",
                            Files.createDirectory(directory.resolve("store"))
                                    .toUri()
                                    .toString(),
                            "cluster-is-gone.md");
                    BalsaAdmin admin = new BalsaAdmin(cluster.clientOptions())) {
                var runbook = new Runbook(directory, cluster.bootstrap(), URL, clusterId);
                runbook.set("before", before.toString());
                runbook.follow("If the objects were deleted or overwritten", ExitCode.OK);
                runbook.follow("Resume service", ExitCode.OK);

                assertEquals(ends, admin.groups().committed(Shop.GROUP));
                ends.forEach((partition, end) -> {
                    assertEquals(
                            end, admin.listOffset(partition, new OffsetSpec.Latest(), IsolationLevel.READ_COMMITTED));
                    assertFalse(shop.committed(partition, end).isEmpty());
                    assertEquals(
                            shop.committed(partition, end),
                            Readers.balsa(cluster.bootstrap(), partition, end),
                            partition::toString);
                    assertEquals(
                            shop.committed(partition, end),
                            Readers.kafka(cluster.kafkaBootstrap(), partition, end),
                            partition::toString);
                });
            }
            assertLocked(s3, clusterId, before, protectedUntil);
        }
    }

    /** Returns until when the backup is protected. */
    private static Instant backUp(ProcessCluster cluster, BalsaAdmin admin, int days) throws IOException {
        Instant promised = Instant.now().plus(Duration.ofDays(days));
        cluster.balsa("backup", "create").expectSuccess();
        BackupJob job = admin.backups().status().jobs().getFirst();
        assertEquals(List.of(), job.warnings());
        Instant until = Instant.ofEpochMilli(
                admin.backups().describe(job.backupId(), "").protection().untilMs());
        assertTrue(Duration.between(promised, until).abs().toMinutes() < 30, until::toString);
        return until;
    }

    /** Also tries to remove every version, with the right to bypass the governance mode. */
    private static void attack(S3Client root) {
        List<ObjectVersion> versions =
                root.listObjectVersionsPaginator(request -> request.bucket(BUCKET)).versions().stream()
                        .toList();
        int locked = 0;
        for (ObjectVersion version : versions) {
            try {
                root.deleteObject(request -> request.bucket(BUCKET)
                        .key(version.key())
                        .versionId(version.versionId())
                        .bypassGovernanceRetention(true));
            } catch (S3Exception rejected) {
                assertEquals(400, rejected.statusCode());
                locked++;
            }
            if (version.key().hashCode() % 2 == 0) {
                root.putObject(
                        request -> request.bucket(BUCKET).key(version.key()), RequestBody.fromString("encrypted"));
            } else {
                root.deleteObject(request -> request.bucket(BUCKET).key(version.key()));
            }
        }
        assertTrue(locked > 0 && locked < versions.size(), locked + " of " + versions.size());
    }

    private static void assertLocked(S3Server s3, String clusterId, Instant before, Instant until) throws IOException {
        s3.systemProperties().forEach(System::setProperty);
        try (ObjectStore store = VersionedBucketTest.open(s3, URL + "?as-of=" + before)) {
            String newest = ManifestListing.ofCluster(store, new ObjectKeys(clusterId))
                    .keys()
                    .getLast();
            List<StoredObject> needed = new ArrayList<>();
            StoredObjects.walk(
                    store,
                    StoredObjects.readManifest(store, newest),
                    object -> needed.addAll(StoredObjects.copies(object)));
            for (StoredObject object : needed) {
                ObjectStore.Lock lock = store.lock(object.getKey()).orElseThrow();
                assertTrue(lock.isCompliance() && !lock.until().isBefore(until), object.getKey() + " has " + lock);
            }
        } finally {
            s3.systemProperties().keySet().forEach(System::clearProperty);
        }
    }

    private static void retain(S3Client root, ObjectLockRetentionMode mode, int days) {
        root.putObjectLockConfiguration(request -> request.bucket(BUCKET)
                .objectLockConfiguration(configuration -> configuration
                        .objectLockEnabled("Enabled")
                        .rule(rule -> rule.defaultRetention(
                                retention -> retention.mode(mode).days(days)))));
    }

    /** @param guide its first JSON block is the policy of the brokers */
    private static ProcessCluster start(S3Server s3, String name, String url, String guide)
            throws IOException, InterruptedException {
        Matcher policy =
                Pattern.compile("(?s)```json\\n(.*?)```").matcher(Files.readString(Path.of("../docs/guides", guide)));
        assertTrue(policy.find(), guide);
        List<String> configs = List.of(
                "journal.file.bytes=4MiB",
                "offsets.topic.num.partitions=1",
                "transaction.state.log.num.partitions=1",
                "log.retention.check.interval.ms=200",
                "object.store.url=" + url,
                "object.store.s3.endpoint=" + s3.endpoint());
        ProcessCluster cluster =
                ProcessCluster.in(HOME.resolve(name), 1, configs).environment(s3.addUser(name, policy.group(1)));
        cluster.up();
        return cluster;
    }
}
