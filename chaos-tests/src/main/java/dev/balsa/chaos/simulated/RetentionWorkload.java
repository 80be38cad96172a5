package dev.balsa.chaos.simulated;

import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.chaos.coverage.Allowance;
import dev.balsa.chaos.coverage.Invariant;
import dev.balsa.chaos.plan.Feature;
import dev.balsa.chaos.workload.TieredTopics;
import dev.balsa.chaos.workload.WorkloadContext;
import dev.balsa.simulation.engine.Randomness;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;

/**
 * The workload for retention and option changes. It has topics of its own, of one partition each, so that the history's
 * checkers need not excuse any missing record.
 */
final class RetentionWorkload implements Workload {
    static final List<String> TOPICS = List.of("expiring-a", "expiring-b", "expiring-c");

    private record Topic(RetentionOracle oracle, RetentionOptions initial) {}

    private final SimulatedCluster cluster;
    private final Set<Feature> features;
    private final List<Topic> topics = new ArrayList<>();
    private final List<Supplier<RetentionScanner>> scanners = new ArrayList<>();
    private final Clients writers;
    private final Clients readers;

    RetentionWorkload(SimulatedCluster cluster) {
        this.cluster = cluster;
        this.features = cluster.features();
        this.writers = new Clients(cluster.context());
        this.readers = new Clients(cluster.context());
        Randomness random = cluster.world().random("retention");
        for (String name : TOPICS) {
            Topic topic = new Topic(RetentionOracle.of(name, cluster), draw(name, 0, random));
            topic.oracle().onChangeInvoked(topic.initial());
            topics.add(topic);
        }
        cluster.machines().forEach(machine -> machine.watchImages(this::onImage));
    }

    static boolean isIn(Set<Feature> features) {
        return features.stream().anyMatch(Feature::deletesRecords);
    }

    private RetentionOptions draw(String topic, int version, Randomness random) {
        RetentionOptions options = RetentionOptions.draw(version, features, random);
        return isTiered(topic) ? options.withoutCompaction() : options;
    }

    private boolean isTiered(String topic) {
        return features.contains(Feature.TIERING) && !topic.equals(TOPICS.getLast());
    }

    boolean mayBeCompacted(String topic) {
        return features.contains(Feature.OPTION_CHANGES) && !isTiered(topic);
    }

    private void onImage(MetadataImage image) {
        for (Topic topic : topics) {
            TopicImage known = image.topic(topic.oracle().topic());
            if (known != null) {
                topic.oracle().onChangeCommitted(RetentionOptions.versionOf(known.configs()));
            }
        }
    }

    @Override
    public void setUp() {
        for (Topic topic : topics) {
            String name = topic.oracle().topic();
            Map<String, String> configs = new TreeMap<>(isTiered(name) ? TieredTopics.configs(700, 300) : Map.of());
            configs.putAll(topic.initial().configs());
            cluster.createTopic(cluster.main().withTopic(name, 1), configs);
        }
    }

    @Override
    public void start() {
        WorkloadContext main = cluster.main();
        for (Topic topic : topics) {
            RetentionOracle oracle = topic.oracle();
            writers.start(process -> new RetentionWriter(process, main, oracle), 1, 500);
            scanners.add(readers.start(process -> new RetentionScanner(process, main, oracle), 300, 1_200));
            if (features.contains(Feature.OPTION_CHANGES)) {
                writers.start(
                        process -> new OptionChanger(
                                process, main, oracle, version -> draw(oracle.topic(), version, process.random())),
                        200,
                        5_000);
            }
        }
        if (features.contains(Feature.OPTION_CHANGES)) {
            writers.start(process -> new DefaultsChanger(process, main), 1_000, 10_000);
        }
    }

    @Override
    public void afterRollback() {
        writers.restart();
        readers.restart();
    }

    @Override
    public void stop() {
        writers.stop();
    }

    @Override
    public void check() {
        long beganMs = cluster.world().nowMs();
        cluster.waiter()
                .until(
                        Invariant.LIVENESS,
                        () -> scanners.stream()
                                .allMatch(scanner -> scanner.get().hasScannedSince(beganMs)),
                        () -> "the expiring topics are not readable");
        if (!cluster.world()
                .coverage()
                .allows(Allowance.EXPIRY_PAUSED, !cluster.clocks().canAwaitExpiry())) {
            expireEverything();
        }
        readers.stop();
    }

    /** Shortens the retention of all topics. A record that stays was misdated, or the brokers' time has stopped. */
    private void expireEverything() {
        long beganMs = cluster.world().nowMs();
        List<SimulatedClientProcess> changers = new ArrayList<>();
        for (Topic topic : topics) {
            SimulatedClientProcess changer = cluster.context().newProcess();
            changer.start(
                    new OptionChanger(changer, cluster.main(), topic.oracle(), RetentionOptions::expiringEverything),
                    () -> changer.nowMs() == beganMs ? 1 : 5_000);
            changers.add(changer);
        }
        cluster.waiter()
                .until(
                        Invariant.EXPIRY,
                        () -> scanners.stream()
                                .allMatch(scanner -> scanner.get().hasEverythingExpired()),
                        () -> "records of the expiring topics remain");
        changers.forEach(SimulatedClientProcess::stop);
    }
}
