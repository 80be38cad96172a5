package dev.balsa.chaos.simulated;

import dev.balsa.chaos.coverage.Invariant;
import dev.balsa.chaos.plan.Feature;
import dev.balsa.chaos.workload.TieredTopics;
import dev.balsa.chaos.workload.WorkloadContext;
import dev.balsa.simulation.engine.Randomness;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;

/** The cluster of one seed, as its {@link Workload}s see it. */
record SimulatedCluster(
        SimulatedClientContext context,
        List<SimulatedMachine> machines,
        Set<Feature> features,
        ClusterShape shape,
        ClockErrors clocks,
        Waiter waiter) {
    private static final long CREATE_PAUSE_MS = 200;

    boolean has(Feature feature) {
        return features.contains(feature);
    }

    SimulatedWorld world() {
        return context.world();
    }

    /** Returns the context of the main topic. */
    WorkloadContext main() {
        return context.workload();
    }

    /** Adds options for the following starts of all brokers. */
    void addOptions(Map<String, String> options) {
        machines.forEach(machine -> machine.addOptions(options));
    }

    /** Returns the options of the topics that keep their records. */
    Map<String, String> topicConfigs() {
        Randomness random = world().random("tiering");
        return has(Feature.TIERING)
                ? TieredTopics.configs(random.between(500, 3_000), random.pick(List.of(1, 1, 2_000)))
                : Map.of();
    }

    /** Advances the time until the topic exists, with three replicas. */
    void createTopic(WorkloadContext topic, Map<String, String> configs) {
        createTopic(topic, ClusterShape.REDUNDANCY, configs);
    }

    /** Advances the time until the topic exists. */
    void createTopic(WorkloadContext topic, int replicas, Map<String, String> configs) {
        Clients clients = new Clients(context);
        Supplier<TopicCreator> creator = clients.start(
                process -> new TopicCreator(process, topic, replicas, configs), CREATE_PAUSE_MS, CREATE_PAUSE_MS);
        waiter.until(Invariant.LIVENESS, () -> creator.get().isCreated(), () -> topic.topic() + " is not created");
        clients.stop();
    }
}
