package dev.balsa.chaos.simulated;

import dev.balsa.chaos.coverage.Invariant;
import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.plan.Feature;
import dev.balsa.chaos.workload.ClientProcess;
import dev.balsa.chaos.workload.FinalCommittedReader;
import dev.balsa.chaos.workload.RawClient;
import dev.balsa.chaos.workload.RawWorkload;
import dev.balsa.chaos.workload.SessionReader;
import dev.balsa.chaos.workload.Topics;
import dev.balsa.chaos.workload.WorkloadContext;
import dev.balsa.client.TopicPartition;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * The {@link RawWorkload}s of the drawn features, whose operations the history lists, and the final read of their
 * topics. A crashed client is replaced by another of the same kind.
 */
final class RecordWorkload implements Workload {
    private static final long REPLACEMENT_DELAY_MS = 200;
    private static final int HIGH_RATE_FACTOR = 5;

    private final SimulatedCluster cluster;
    private final Topics topics;
    private final Clients clients;
    private final BooleanSupplier suspendsMoves;

    RecordWorkload(SimulatedCluster cluster, Topics topics, BooleanSupplier suspendsMoves) {
        this.cluster = cluster;
        this.topics = topics;
        this.suspendsMoves = suspendsMoves;
        this.clients = new Clients(cluster.context());
        if (cluster.has(Feature.FOLLOWER_READS)) {
            cluster.machines()
                    .forEach(machine -> machine.addOptions(Map.of("broker.rack", SessionReader.rackOf(machine.id()))));
        }
    }

    /** Returns the topics whose records the history lists. */
    private List<WorkloadContext> checkedTopics() {
        return cluster.has(Feature.IDLE) ? List.of(topics.main(), topics.idle()) : List.of(topics.main());
    }

    @Override
    public void setUp() {
        checkedTopics()
                .forEach(topic -> cluster.createTopic(topic, cluster.shape().replicas(), cluster.topicConfigs()));
    }

    @Override
    public void start() {
        for (RawWorkload workload : RawWorkload.values()) {
            workload.simulated()
                    .filter(use -> cluster.features().containsAll(use.features()))
                    .ifPresent(use -> start(workload, use));
        }
    }

    private void start(RawWorkload workload, RawWorkload.Simulated use) {
        // Moves are equally frequent, however many topics have a mover.
        long maxPauseMs = use.maxPauseMs()
                * (workload == RawWorkload.MOVERS ? topics.moved().size() : 1);
        if (cluster.has(Feature.HIGH_RATE)) {
            maxPauseMs = Math.max(use.minPauseMs(), maxPauseMs / HIGH_RATE_FACTOR);
        }
        for (Function<ClientProcess, RawClient> factory : workload.clients(topics)) {
            start(
                    use.name(),
                    process -> {
                        if (use.features().contains(Feature.MOVES)) {
                            process.skipIterationsWhile(suspendsMoves);
                        }
                        return factory.apply(process);
                    },
                    use.minPauseMs(),
                    maxPauseMs);
        }
    }

    /** Starts a client that faults reach, and that is restarted and stopped with the others. */
    void start(
            String name,
            Function<? super SimulatedClientProcess, RawClient> factory,
            long minPauseMs,
            long maxPauseMs) {
        clients.start(
                process -> {
                    topics.main().history().event(new HistoryEvent.Joined(process.number(), name));
                    return factory.apply(process);
                },
                minPauseMs,
                maxPauseMs);
    }

    /** Returns the host numbers of the current clients. */
    List<Integer> hosts() {
        return clients.hosts();
    }

    void crash(int pick) {
        clients.crash(pick, REPLACEMENT_DELAY_MS);
    }

    @Override
    public void afterRollback() {
        clients.restart();
    }

    @Override
    public void stop() {
        clients.stop();
    }

    /** The readers join no workload, since their operation count depends only on how much was written. */
    @Override
    public void check() {
        Clients readers = new Clients(cluster.context());
        List<TopicPartition> partitions = checkedTopics().stream()
                .flatMap(topic -> topic.partitions().stream())
                .toList();
        List<FinalReader> all = partitions.stream()
                .map(partition -> readers.start(process -> new FinalReader(process, topics.main(), partition), 1, 1)
                        .get())
                .toList();
        cluster.waiter()
                .until(
                        Invariant.LIVENESS,
                        () -> all.stream().allMatch(FinalReader::isDrained),
                        () -> "the final read is incomplete");
        if (cluster.has(Feature.TRANSACTIONS) || cluster.has(Feature.BACKUPS) || cluster.has(Feature.KAFKA)) {
            FinalCommittedReader committed = readers.start(
                            process -> new FinalCommittedReader(
                                    process, topics.main().withPartitions(partitions)),
                            1,
                            1)
                    .get();
            cluster.waiter()
                    .until(
                            Invariant.LIVENESS,
                            committed::isDone,
                            () -> "the final read with read_committed is incomplete");
        }
        readers.stop();
    }
}
