package dev.balsa.chaos.simulated;

import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.chaos.plan.Feature;
import dev.balsa.chaos.workload.TieredTopics;
import dev.balsa.simulation.engine.Randomness;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.IntFunction;

/**
 * The workload for retention and option changes. It has topics of its own, of one partition each, so that the history's
 * checkers need not excuse any missing record.
 */
final class RetentionLoad {
    static final List<String> TOPICS = List.of("expiring-a", "expiring-b", "expiring-c");

    private record Topic(RetentionOracle oracle, RetentionOptions initial) {}

    private final SimulatedClientContext context;
    private final Set<Feature> features;
    private final List<Topic> topics = new ArrayList<>();
    private final List<RetentionScanner> scanners = new ArrayList<>();
    private final List<SimulatedClientProcess> writers = new ArrayList<>();
    private final List<SimulatedClientProcess> finishers = new ArrayList<>();
    private final boolean hasSeveralBrokers;
    private boolean isFinishing;

    RetentionLoad(SimulatedClientContext context, List<SimulatedMachine> machines, Set<Feature> features) {
        this.context = context;
        this.features = features;
        this.hasSeveralBrokers = machines.size() > 1;
        Randomness random = context.world().random("retention");
        for (String name : TOPICS) {
            Topic topic = new Topic(new RetentionOracle(name, context.world()::nowMs), draw(name, 0, random));
            topic.oracle().onChangeInvoked(topic.initial());
            topics.add(topic);
        }
        machines.forEach(machine -> machine.watchImages(this::onImage));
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

    Map<String, String> initialConfigs(String topic) {
        Map<String, String> configs = new TreeMap<>(isTiered(topic) ? TieredTopics.configs(700, 300) : Map.of());
        configs.putAll(topics.get(TOPICS.indexOf(topic)).initial().configs());
        return configs;
    }

    /** Starts the clients, once the topics exist. */
    void start() {
        for (Topic topic : topics) {
            SimulatedClientProcess writer = context.newProcess();
            writer.start(
                    new RetentionWriter(writer, context.workload(), topic.oracle()),
                    () -> writer.random().between(1, 500));
            writers.add(writer);

            SimulatedClientProcess reader = context.newProcess();
            RetentionScanner scanner = new RetentionScanner(reader, context.workload(), topic.oracle());
            reader.start(scanner, () -> isFinishing ? 300 : reader.random().between(300, 1_500));
            scanners.add(scanner);
            finishers.add(reader);

            if (features.contains(Feature.OPTION_CHANGES)) {
                SimulatedClientProcess changer = context.newProcess();
                IntFunction<RetentionOptions> options =
                        version -> draw(topic.oracle().topic(), version, changer.random());
                changer.start(
                        new OptionChanger(changer, context.workload(), topic.oracle(), options),
                        () -> changer.random().between(200, 5_000));
                writers.add(changer);
            }
        }
        if (features.contains(Feature.OPTION_CHANGES) && hasSeveralBrokers) {
            SimulatedClientProcess changer = context.newProcess();
            changer.start(
                    new DefaultsChanger(changer, context.workload()),
                    () -> changer.random().between(1_000, 10_000));
            writers.add(changer);
        }
    }

    /** Stops writing records and changing options. */
    void stop() {
        writers.forEach(SimulatedClientProcess::stop);
        isFinishing = true;
    }

    boolean isScannedSince(long timeMs) {
        return scanners.stream().allMatch(scanner -> scanner.hasScannedSince(timeMs));
    }

    /** Shortens the retention of all topics. A record that stays was misdated, or the brokers' time has stopped. */
    void expireEverything() {
        for (Topic topic : topics) {
            SimulatedClientProcess changer = context.newProcess();
            long beganMs = changer.nowMs();
            changer.start(
                    new OptionChanger(
                            changer, context.workload(), topic.oracle(), RetentionOptions::expiringEverything),
                    () -> changer.nowMs() == beganMs ? 1 : 5_000);
            finishers.add(changer);
        }
    }

    /** Stops the remaining clients. */
    void close() {
        finishers.forEach(SimulatedClientProcess::stop);
    }

    boolean hasEverythingExpired() {
        return scanners.stream().allMatch(RetentionScanner::hasEverythingExpired);
    }
}
