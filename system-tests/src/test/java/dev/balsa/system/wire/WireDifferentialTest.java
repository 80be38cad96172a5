package dev.balsa.system.wire;

import dev.balsa.bench.cluster.KafkaCluster;
import dev.balsa.chaos.cluster.ProcessCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/**
 * Compares the responses of Balsa and of a Kafka broker. System properties: {@code kafka.classpath} names a file with
 * the broker's class path; {@code differential.first} and {@code differential.wire-seeds} select the seeds, and the
 * pattern {@code differential.sequences} the kinds of sequences.
 */
@Tag("full")
@EnabledIfSystemProperty(named = "kafka.classpath", matches = ".+", disabledReason = "run system-tests/differential")
class WireDifferentialTest {
    private static final Path WORK = Path.of("target/wire-differential").toAbsolutePath();
    private static final long FIRST_SEED = Long.getLong("differential.first", 1);
    private static final long SEEDS = Long.getLong("differential.wire-seeds", 12);

    /** The seeds up to this one reach every version and every known difference. */
    private static final int COMPLETE_SEEDS = 200;

    private static final String SELECTED = System.getProperty("differential.sequences", ".*");
    private static final int THREADS = 8;

    private static final List<String> COMMON_OPTIONS = List.of(
            "auto.create.topics.enable=false",
            "log.segment.delete.delay.ms=100",
            "offsets.topic.num.partitions=1",
            "transaction.state.log.num.partitions=1");

    private static final List<String> KAFKA_OPTIONS = List.of(
            "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            "super.users=User:ANONYMOUS",
            "transaction.state.log.min.isr=1",
            "controller.quorum.append.linger.ms=0",
            "group.coordinator.append.linger.ms=0",
            "share.coordinator.append.linger.ms=0",
            "share.coordinator.state.topic.num.partitions=1",
            "share.coordinator.state.topic.replication.factor=1",
            "share.coordinator.state.topic.min.isr=1",
            // Otherwise it depends on timing whether a heartbeat gets the new assignment.
            "group.consumer.assignment.interval.ms=0",
            "group.share.assignment.interval.ms=0",
            "group.share.assignor.offload.enable=false",
            "group.consumer.assignor.offload.enable=false");

    private static final List<String> JVM_OPTIONS =
            List.of("-Xms512m", "-Xmx768m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1");

    private static final Map<String, Consumer<Pair>> SEQUENCES = new TreeMap<>(Map.ofEntries(
            Map.entry("topics", pair -> new TopicSequence(pair).run()),
            Map.entry("configs", pair -> new ConfigSequence(pair).run()),
            Map.entry("acls", pair -> new AccessSequence(pair).acls()),
            Map.entry("quotas", pair -> new AccessSequence(pair).quotas()),
            Map.entry("credentials", pair -> new AccessSequence(pair).credentials()),
            Map.entry("offsets", OffsetSequence::run),
            Map.entry("classic", pair -> new ClassicSequence(pair).run()),
            Map.entry("consumer", pair -> new ConsumerSequence(pair).run()),
            Map.entry("transactions", pair -> new TransactionSequence(pair).run()),
            Map.entry("workers", pair -> new ShareSequence(pair).run()),
            Map.entry("mixed", pair -> new MixedSequence(pair).run())));

    private final Findings findings = new Findings();
    private final AtomicLong nextSeed = new AtomicLong(FIRST_SEED);
    private final Map<String, Integer> completed = new ConcurrentSkipListMap<>();

    @Test
    void responsesDifferOnlyAsDocumented() throws Exception {
        System.out.println("Seeds " + FIRST_SEED + " to " + (FIRST_SEED + SEEDS - 1));
        List<String> options =
                Stream.concat(COMMON_OPTIONS.stream(), KAFKA_OPTIONS.stream()).toList();
        try (var kafka = new KafkaCluster(WORK.resolve("kafka"), 1, options, JVM_OPTIONS);
                var balsa = ProcessCluster.in(WORK.resolve("balsa"), 1, COMMON_OPTIONS);
                var threads = Executors.newFixedThreadPool(THREADS)) {
            Future<?> started = threads.submit(balsa::up);
            kafka.start();
            started.get();
            prepare(kafka.bootstrap());
            prepare(balsa.kafkaBootstrap());

            List<Future<?>> workers = new ArrayList<>();
            for (int thread = 0; thread < THREADS; thread++) {
                String marker = "marker" + thread;
                workers.add(threads.submit(() -> {
                    runSeeds(kafka.bootstrap(), balsa.kafkaBootstrap(), marker);
                    return null;
                }));
            }
            for (Future<?> worker : workers) {
                worker.get();
            }
        }
        System.out.println("Sequences that no difference has ended: " + completed);
        findings.assertNoneUnknown(WORK.resolve("differences.txt"));
        if (FIRST_SEED == 1 && SEEDS >= COMPLETE_SEEDS && completed.size() == SEQUENCES.size()) {
            findings.assertComplete();
        }
    }

    /** Creates the common topics, and loads the coordinators. */
    private static void prepare(String address) throws IOException {
        try (Side side = new Side(address, "", "marker0")) {
            TopicRequests.prepare(side, Side.SHARED_TOPIC, 6);
            for (int thread = 0; thread < THREADS; thread++) {
                TopicRequests.prepare(side, "marker" + thread, 1);
            }
            side.require(GroupRequests.find(0, "first"));
            side.require(GroupRequests.find(1, "first"));
            side.require(GroupRequests.commit("first").upTo(9).with("topic_id: null"));
            side.require(TransactionSequence.init("first"));
            side.awaitMetadata();
        }
    }

    private void runSeeds(String kafkaAddress, String balsaAddress, String marker) throws IOException {
        for (long seed = nextSeed.getAndIncrement(); seed < FIRST_SEED + SEEDS; seed = nextSeed.getAndIncrement()) {
            SplittableRandom random = new SplittableRandom(seed);
            for (var sequence : SEQUENCES.entrySet()) {

                String prefix = "seed" + seed + "-" + sequence.getKey() + "-";
                try (Side kafka = new Side(kafkaAddress, prefix, marker);
                        Side balsa = new Side(balsaAddress, prefix, marker)) {
                    Pair pair = new Pair(kafka, balsa, prefix, random.split(), findings);
                    if (sequence.getKey().matches(SELECTED)) {
                        completed.merge(sequence.getKey(), pair.run(sequence.getValue()) ? 1 : 0, Integer::sum);
                    }
                }
            }
        }
    }
}
