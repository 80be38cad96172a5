package dev.balsa.broker.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.config.ConfigException;
import dev.balsa.proto.v1.ClusterBroker;
import dev.balsa.proto.v1.ClusterServiceGrpc;
import dev.balsa.proto.v1.GetClusterResponse;
import dev.balsa.proto.v1.ListReplicasRequest;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Repeatedly corrupts one of three brokers with bit flips, truncations, stale blocks and zeroed ranges. Acknowledged
 * records must survive, corrupt data must never be served, and the broker must repair itself. If it cannot start, it
 * gets an empty disk and rejoins as a new replica.
 *
 * <p>For a longer run: {@code mvn verify -Pfull -pl broker -am -Dtest=DiskCorruptionTest
 * -Dsurefire.failIfNoSpecifiedTests=false -Dbalsa.test.args="-Dbalsa.corruptions=500"}.
 */
@Tag("full")
class DiskCorruptionTest {
    private static final int CORRUPTIONS = Integer.getInteger("balsa.corruptions", 8);
    private static final long SEED = Long.getLong("balsa.corruptions.seed", 7);
    private static final int CORRUPTIONS_PER_ROUND = 4;
    private static final int PARTITIONS = 2;
    private static final Duration REPAIR_TIMEOUT = Duration.ofSeconds(60);

    @TempDir
    Path directory;

    private final SplittableRandom random = new SplittableRandom(SEED);
    private final Map<Integer, List<String>> written = new TreeMap<>();
    private final Map<String, Integer> counts = new TreeMap<>();

    @Test
    void repairsCorruptMinorityWithoutDataLoss() throws Exception {
        try (LocalBrokers brokers = new LocalBrokers(directory, 3, 3)) {
            for (int id = 1; id <= 3; id++) {
                brokers.start(id);
            }
            BrokerCalls.awaitReady(brokers);
            BrokerCalls.create(brokers, 1, "t", PARTITIONS, 3);
            write(brokers, 1, 60);
            for (int done = 0; done < CORRUPTIONS; done += CORRUPTIONS_PER_ROUND) {
                int victim = 1 + random.nextInt(3);
                int other = victim % 3 + 1;
                awaitEqualSegments(brokers);
                brokers.kill(victim);
                List<String> injected = new ArrayList<>();
                for (int i = 0; i < CORRUPTIONS_PER_ROUND; i++) {
                    injected.add(corrupt(brokers.directory(victim)));
                }
                String round = "seed " + SEED + ", broker " + victim + ", corruptions " + done + ": " + injected;
                startOrReplace(brokers, victim);
                write(brokers, other, 2);
                awaitRepaired(brokers, victim, other, round);
                for (int partition = 0; partition < PARTITIONS; partition++) {
                    assertEquals(written.get(partition), BrokerCalls.fetchAll(brokers, victim, "t", partition), round);
                }
            }
            System.out.println("Corruptions: " + CORRUPTIONS + " of seed " + SEED + ", " + counts);
        }
    }

    private void write(LocalBrokers brokers, int via, int count) {
        for (int i = 0; i < count; i++) {
            for (int partition = 0; partition < PARTITIONS; partition++) {
                List<String> values = written.computeIfAbsent(partition, _ -> new ArrayList<>());
                String value = partition + ":" + values.size() + "x".repeat(100_000);
                BrokerCalls.produceWithRetry(brokers, via, "t", partition, value);
                values.add(value);
            }
        }
    }

    private void startOrReplace(LocalBrokers brokers, int victim) throws IOException, ConfigException {
        int fatalBefore = brokers.fatal().size();
        try {
            brokers.start(victim);
            Awaitility.await()
                    .atMost(REPAIR_TIMEOUT)
                    .pollInterval(Duration.ofMillis(20))
                    .until(() ->
                            brokers.broker(victim).isReady() || brokers.fatal().size() > fatalBefore);
        } catch (IOException e) {
            replace(brokers, victim, "failed to start");
            return;
        }
        if (brokers.fatal().size() > fatalBefore) {
            brokers.kill(victim);
            replace(brokers, victim, "stopped");
        }
    }

    private void replace(LocalBrokers brokers, int victim, String why) throws IOException, ConfigException {
        counts.merge("broker " + why + " and got an empty disk", 1, Integer::sum);
        brokers.replaceDisk(victim);
        brokers.start(victim);
    }

    private void awaitRepaired(LocalBrokers brokers, int victim, int via, String round) {
        Awaitility.await(round)
                .atMost(REPAIR_TIMEOUT)
                .pollInterval(Duration.ofMillis(50))
                .ignoreExceptions()
                .untilAsserted(() -> {
                    GetClusterResponse cluster = BrokerCalls.cluster(brokers, via);
                    assertEquals(0, cluster.getUnderReplicatedCount(), "under-replicated partitions");
                    for (ClusterBroker broker : cluster.getBrokersList()) {
                        assertTrue(broker.getAlive(), () -> "broker " + broker.getId() + " is not alive");
                        assertEquals(0, broker.getCorruptRanges(), () -> "corrupt ranges of broker " + broker.getId());
                    }
                    assertEquals(PARTITIONS, replicas(brokers, victim), "replicas of the corrupted broker");
                    assertEquals("", differentSegments(brokers));
                });
        counts.merge("rounds repaired", 1, Integer::sum);
    }

    private static int replicas(LocalBrokers brokers, int id) {
        return ClusterServiceGrpc.newBlockingStub(brokers.channel(id))
                .listReplicas(ListReplicasRequest.newBuilder().setTopic("t").build())
                .getReplicasCount();
    }

    private static void awaitEqualSegments(LocalBrokers brokers) {
        Awaitility.await("segments are equal")
                .atMost(Duration.ofSeconds(20))
                .pollInterval(Duration.ofMillis(50))
                .ignoreExceptions()
                .untilAsserted(() -> assertEquals("", differentSegments(brokers)));
    }

    /** Describes the first difference between the brokers' segments; empty if there is none. */
    private static String differentSegments(LocalBrokers brokers) throws IOException {
        for (int partition = 0; partition < PARTITIONS; partition++) {
            String name = "topics/t-" + partition;
            var first = ComparableSegments.read(brokers.directory(1).resolve(name));
            for (int id = 2; id <= 3; id++) {
                var other = ComparableSegments.read(brokers.directory(id).resolve(name));
                if (!other.equals(first)) {
                    return name + " differs: broker 1 has " + first + ", broker " + id + " has " + other;
                }
            }
        }
        return "";
    }

    /** Corrupts one random file; each file type is equally likely. */
    private String corrupt(Path broker) throws IOException {
        Map<String, List<Path>> byKind = new TreeMap<>();
        try (Stream<Path> walk = Files.walk(broker)) {
            for (Path file : walk.filter(Files::isRegularFile).sorted().toList()) {
                if (Files.size(file) > 0 && !file.endsWith("LOCK") && !file.endsWith("LOG")) {
                    byKind.computeIfAbsent(kind(broker, file), _ -> new ArrayList<>())
                            .add(file);
                }
            }
        }
        List<String> kinds = List.copyOf(byKind.keySet());
        String kind = kinds.get(random.nextInt(kinds.size()));
        List<Path> files = byKind.getOrDefault(kind, List.of());
        Path file = files.get(random.nextInt(files.size()));
        counts.merge(kind, 1, Integer::sum);
        try (RandomAccessFile opened = new RandomAccessFile(file.toFile(), "rw")) {
            return broker.relativize(file) + " " + corrupt(opened);
        }
    }

    private static String kind(Path broker, Path file) {
        String name = file.getFileName().toString();
        if (broker.relativize(file).startsWith("state")) {
            return "state";
        }
        int dot = name.lastIndexOf('.');
        return dot < 0 || name.startsWith("balsa.") ? name : name.substring(dot);
    }

    private String corrupt(RandomAccessFile file) throws IOException {
        long size = file.length();
        long at = random.nextLong(size);
        int length = (int) Math.min(size - at, 1 + random.nextInt(8_192));
        switch (random.nextInt(4)) {
            case 0 -> {
                file.seek(at);
                int value = file.read();
                file.seek(at);
                file.write(value ^ 1 << random.nextInt(8));
                return "flipped at " + at;
            }
            case 1 -> {
                file.setLength(at);
                return "truncated at " + at;
            }
            case 2 -> {
                // Simulates a misdirected write with data from elsewhere in the file.
                byte[] stale = new byte[length];
                file.seek(random.nextLong(size - length + 1));
                file.readFully(stale);
                file.seek(at);
                file.write(stale);
                return "stale from " + at + ", " + length;
            }
            default -> {
                file.seek(at);
                file.write(new byte[length]);
                return "zeros from " + at + ", " + length;
            }
        }
    }
}
