package dev.balsa.system.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.cluster.CommandResult;
import dev.balsa.chaos.cluster.ProcessCluster;
import dev.balsa.cli.Balsa;
import dev.balsa.cli.ExitCode;
import dev.balsa.client.BalsaException;
import dev.balsa.client.admin.BackupJob;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.ReplicationDescription;
import dev.balsa.system.S3Server;
import dev.balsa.system.backup.Bank.Posting;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.FutureTask;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.S3Object;

/** Backs up a {@link Bank} while its brokers are killed, and continues it in a cluster of another size. */
@Tag("full")
@Timeout(600)
class S3BackupTest {
    private static final Path HOME = Path.of("target/clusters/s3-backup").toAbsolutePath();
    private static final String PREFIX = "bank";
    private static final String SECRET = "AWS_SECRET_ACCESS_KEY";

    /** @param acknowledged the transfers that were committed before the backup started */
    private record Original(String backupId, Set<String> acknowledged, List<Posting> ledger) {}

    private static S3Server s3;
    private static S3Client bucket;

    @BeforeAll
    static void startServer(@TempDir Path directory) throws IOException {
        s3 = S3Server.start(directory);
        bucket = s3.client();
    }

    @AfterAll
    static void stopServer() {
        bucket.close();
        s3.close();
    }

    @Test
    void bankContinuesFromABackupTakenWhileBrokersAreKilled() throws Exception {
        Original original = runOriginal();
        try (ProcessCluster cluster = start("restored", 1, s3.brokerOptions(PREFIX), s3.environment());
                BalsaAdmin admin = new BalsaAdmin(cluster.clientOptions())) {
            String bootstrap = cluster.bootstrap();
            String restore = "backup restore " + original.backupId() + " --yes";
            Predicate<String> isManifest = key -> key.contains(original.backupId()) && key.contains("manifest");
            without(isManifest, _ -> {
                run(bootstrap, "backup describe " + original.backupId()).expectSuccess();
                without(isManifest, _ -> assertFails(run(bootstrap, restore), ExitCode.NOT_FOUND, original.backupId()));
            });
            without(key -> key.endsWith(".log"), key -> {
                assertFails(run(bootstrap, "backup verify " + original.backupId()), ExitCode.FAILED, key);
                assertFails(run(bootstrap, restore), ExitCode.FAILED, key);
            });
            assertEquals(List.of(), admin.listTopics());

            String ownId = admin.describeCluster().clusterId();
            Set<S3Object> objects = objects();
            objects.removeIf(object -> object.key().contains(ownId));
            run(bootstrap, "backup verify " + original.backupId()).expectSuccess();
            run(bootstrap, restore).expectSuccess();
            assertFails(run(bootstrap, restore), ExitCode.CONFLICT, "--topic");
            assertConsistentCut(original, bootstrap, admin);
            assertContinuesExactlyOnce(bootstrap);

            String ownSegments = admin.describeTopic(Bank.LEDGER).topicId().toString();
            assertTrue(objects().stream().anyMatch(object -> object.key().contains(ownSegments)));
            admin.deleteTopic(Bank.LEDGER);
            eventually()
                    .until(() ->
                            objects().stream().noneMatch(object -> object.key().contains(ownSegments)));
            assertNotEquals(
                    ExitCode.OK,
                    run(bootstrap, "backup delete " + original.backupId() + " --yes")
                            .exitCode());
            objects.removeAll(objects());
            assertEquals(Set.of(), objects, "objects of the original were changed");
            stopAndAssertNoSecret(cluster, s3.environment());
        }
    }

    private static Original runOriginal() throws Exception {
        try (ProcessCluster cluster = start("original", 3, s3.brokerOptions(PREFIX), s3.environment());
                BalsaAdmin admin = new BalsaAdmin(cluster.clientOptions())) {
            String create = "topic create -p " + Bank.ACCOUNTS + " ";
            run(cluster.bootstrap(), create + Bank.STATEMENTS).expectSuccess();
            run(
                            cluster.bootstrap(),
                            create + Bank.LEDGER
                                    + " --config remote.storage.enable=true --config segment.bytes=1MiB --config local.retention.bytes=1")
                    .expectSuccess();
            try (Bank bank = new Bank(cluster.bootstrap(), "original")) {
                eventually()
                        .until(() -> !bank.committed().isEmpty()
                                && admin.describeReplication(Bank.LEDGER).stream()
                                        .map(ReplicationDescription::tiering)
                                        .allMatch(tiering -> tiering != null && tiering.localStartOffset() > 0));
                backUpAndKill(cluster, admin, admin.describeCluster().controller(), _ -> true);
                cluster.up();
                Set<String> acknowledged = bank.committed();
                String backupId = backUpAndKill(
                        cluster,
                        admin,
                        admin.transactions().describe("teller").coordinator(),
                        job -> job.totalBytes() > 0);
                bank.stop();
                var original = new Original(backupId, acknowledged, Bank.read(cluster.bootstrap(), Bank.LEDGER));
                stopAndAssertNoSecret(cluster, s3.environment());
                return original;
            }
        }
    }

    /** The command is given only the victim's address. Returns the id of the backup. */
    private static String backUpAndKill(
            ProcessCluster cluster, BalsaAdmin admin, int victim, Predicate<BackupJob> isDue) throws Exception {
        int earlierJobs = admin.backups().status().jobs().size();
        var command = new FutureTask<>(() -> run(cluster.endpoint(victim), "backup create"));
        Thread.ofPlatform().daemon().start(command);
        eventually()
                .pollInterval(Duration.ofMillis(10))
                .until(() -> command.isDone()
                        || admin.backups().status().jobs().stream()
                                .anyMatch(job -> job.state() == BackupJob.State.RUNNING && isDue.test(job)));
        System.out.println("killing broker " + victim + " during "
                + admin.backups().status().jobs());
        cluster.kill(victim);
        command.get().expectSuccess();
        List<BackupJob> jobs = admin.backups().status().jobs();
        assertEquals(earlierJobs + 1, jobs.size());
        return jobs.getFirst().backupId();
    }

    private static void assertConsistentCut(Original original, String bootstrap, BalsaAdmin admin) {
        List<Posting> ledger = Bank.read(bootstrap, Bank.LEDGER);
        assertBalanced(ledger, original.acknowledged());
        Map<Integer, Long> ends = ledger.stream()
                .collect(Collectors.toMap(Posting::account, posting -> posting.ledgerOffset() + 1, Math::max));
        assertEquals(before(ends, original.ledger()), ledger);

        Map<Integer, Long> processed = admin.groups().lag(Bank.PROCESSOR, List.of()).partitions().stream()
                .collect(Collectors.toMap(
                        lag -> lag.partition().partition(),
                        lag -> lag.committedOffset().orElseThrow()));
        assertEquals(Bank.ACCOUNTS, processed.size());
        assertEquals(before(processed, ledger), Bank.read(bootstrap, Bank.STATEMENTS));
    }

    private static List<Posting> before(Map<Integer, Long> offsets, List<Posting> ledger) {
        return ledger.stream()
                .filter(posting -> posting.ledgerOffset() < offsets.getOrDefault(posting.account(), 0L))
                .toList();
    }

    private static void assertContinuesExactlyOnce(String bootstrap) throws Exception {
        try (Bank bank = new Bank(bootstrap, "restored")) {
            eventually().until(() -> bank.committed().size() >= 10);
            bank.stopTransfers();
            List<Posting> ledger = Bank.read(bootstrap, Bank.LEDGER);
            assertBalanced(ledger, bank.committed());
            eventually().until(() -> Bank.read(bootstrap, Bank.STATEMENTS).size() >= ledger.size());
            bank.stop();
            assertEquals(ledger, Bank.read(bootstrap, Bank.STATEMENTS));
        }
    }

    private static void assertBalanced(List<Posting> ledger, Set<String> acknowledged) {
        Map<String, List<Posting>> transfers = ledger.stream().collect(Collectors.groupingBy(Posting::transfer));
        transfers.values().forEach(postings -> assertEquals(2, postings.size(), postings::toString));
        assertEquals(0, ledger.stream().mapToInt(Posting::amount).sum());
        assertEquals(
                List.of(),
                acknowledged.stream().filter(id -> !transfers.containsKey(id)).toList());
    }

    @ParameterizedTest
    @CsvSource({"wrong-secret-key, " + S3Server.BUCKET + ", credentials", ", absent, create the bucket"})
    void wrongConfigurationIsNamed(@Nullable String secret, String bucketName, String cause) throws IOException {
        Map<String, String> options = new HashMap<>(s3.brokerOptions(PREFIX));
        options.put("object.store.url", "s3://" + bucketName + "/unused");
        Map<String, String> environment = new HashMap<>(s3.environment());
        if (secret != null) {
            environment.put(SECRET, secret);
        }
        try (ProcessCluster cluster = start("misconfigured", 1, options, environment);
                BalsaAdmin admin = new BalsaAdmin(cluster.clientOptions())) {
            BalsaException error =
                    assertThrows(BalsaException.class, () -> admin.backups().create());
            assertEquals("OBJECT_STORE_NOT_CONFIGURED", error.reason(), error::toString);
            assertTrue(error.toString().contains(cause), error::toString);
            assertFails(
                    run(cluster.bootstrap(), "backup restore 20250131-040000-3fa9c1d2 --yes"), ExitCode.FAILED, cause);
            assertEquals(List.of(), admin.backups().status().jobs());

            assertFalse(warnsOfStore(admin), "nothing needs the store yet");
            run(cluster.bootstrap(), "backup schedule --every 1d").expectSuccess();
            eventually().until(() -> warnsOfStore(admin));
            stopAndAssertNoSecret(cluster, environment);
        }
    }

    private static boolean warnsOfStore(BalsaAdmin admin) {
        return admin.describeCluster().warnings().stream()
                .anyMatch(warning -> warning.kind().equals("OBJECT_STORE_UNAVAILABLE"));
    }

    private static ProcessCluster start(
            String name, int brokers, Map<String, String> store, Map<String, String> environment) throws IOException {
        List<String> configs = new ArrayList<>(List.of(
                ProcessCluster.NO_LEADER_BALANCING,
                "journal.file.bytes=4MiB",
                "offsets.topic.num.partitions=" + brokers,
                "transaction.state.log.num.partitions=" + brokers,
                "log.retention.check.interval.ms=500",
                "object.store.gc.interval.ms=1000"));
        store.forEach((key, value) -> configs.add(key + "=" + value));
        ProcessCluster cluster =
                ProcessCluster.in(HOME.resolve(name), brokers, configs).environment(environment);
        cluster.up();
        return cluster;
    }

    private static void stopAndAssertNoSecret(ProcessCluster cluster, Map<String, String> environment)
            throws IOException {
        for (int id = 1; id <= cluster.brokers(); id++) {
            cluster.broker(id).kill();
        }
        try (Stream<Path> files = Files.walk(cluster.directory())) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                assertFalse(
                        Files.readString(file, StandardCharsets.ISO_8859_1).contains(environment.get(SECRET)),
                        file::toString);
            }
        }
    }

    /** Each has its size, content hash and time of modification. */
    private static Set<S3Object> objects() {
        return bucket
                .listObjectsV2Paginator(
                        request -> request.bucket(S3Server.BUCKET).prefix(PREFIX + "/"))
                .contents()
                .stream()
                .filter(object -> !object.key().endsWith("/"))
                .collect(Collectors.toCollection(HashSet::new));
    }

    /** Removes the first matching object while the action runs, which gets its key as the brokers know it. */
    private static void without(Predicate<String> matches, Consumer<String> action) {
        String key = objects().stream()
                .map(S3Object::key)
                .filter(matches)
                .sorted()
                .findFirst()
                .orElseThrow();
        byte[] content = bucket.getObjectAsBytes(
                        request -> request.bucket(S3Server.BUCKET).key(key))
                .asByteArray();
        bucket.deleteObject(request -> request.bucket(S3Server.BUCKET).key(key));
        action.accept(key.substring(PREFIX.length() + 1));
        bucket.putObject(request -> request.bucket(S3Server.BUCKET).key(key), RequestBody.fromBytes(content));
    }

    private static void assertFails(CommandResult result, int exitCode, String text) {
        assertEquals(exitCode, result.exitCode(), result::toString);
        assertTrue((result.output() + result.errors()).contains(text), result::toString);
    }

    private static CommandResult run(String bootstrap, String line) {
        String[] arguments = (line + " --bootstrap " + bootstrap).split(" ", -1);
        var output = new StringWriter();
        var errors = new StringWriter();
        int exitCode = Balsa.commandLine()
                .setOut(new PrintWriter(output))
                .setErr(new PrintWriter(errors))
                .execute(arguments);
        System.out.print("$ balsa " + line + "\n" + errors + output);
        return new CommandResult(List.of(arguments), exitCode, output.toString(), errors.toString());
    }

    private static ConditionFactory eventually() {
        return Awaitility.await().atMost(Bank.TIMEOUT).pollInSameThread();
    }
}
