package dev.balsa.chaos.simulated;

import dev.balsa.chaos.history.AckLevel;
import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.plan.Feature;
import dev.balsa.chaos.workload.AccessChurn;
import dev.balsa.chaos.workload.ClientProcess;
import dev.balsa.chaos.workload.CommittedReader;
import dev.balsa.chaos.workload.CompactionLoad;
import dev.balsa.chaos.workload.EndOffsetPoller;
import dev.balsa.chaos.workload.RawClient;
import dev.balsa.chaos.workload.RawCommitter;
import dev.balsa.chaos.workload.RawMember;
import dev.balsa.chaos.workload.RawReader;
import dev.balsa.chaos.workload.RawSender;
import dev.balsa.chaos.workload.ReplicaMover;
import dev.balsa.chaos.workload.StormSender;
import dev.balsa.chaos.workload.StreamSender;
import dev.balsa.chaos.workload.TopicChurn;
import dev.balsa.chaos.workload.TransactionLoad;
import dev.balsa.chaos.workload.WorkloadContext;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The clients of a simulated run. A crashed client is replaced by another of the same kind. */
final class SimulatedWorkload {
    private static final long REPLACEMENT_DELAY_MS = 200;
    /**
     * At most the partition count, so that a rejoining member takes a partition from another, which then sends stale
     * commits.
     */
    private static final int MEMBERS = 2;

    private static final int SESSION_MS = 3_000;

    /** The range of the pause between a client's turns. */
    private record Pace(long minMs, long maxMs, int slowdown) {}

    /** @param load the workload's name in the history */
    private record Kind(String load, Pace pace, Function<ClientProcess, RawClient> factory) {}

    private record Running(Kind kind, SimulatedClientProcess process) {}

    private final SimulatedClientContext context;
    private final List<Running> clients = new ArrayList<>();
    private boolean isStopping;

    SimulatedWorkload(SimulatedClientContext context) {
        this.context = context;
    }

    /** @param changesAccess whether a client also changes users, ACLs and quotas */
    void start(boolean changesAccess) {
        WorkloadContext shared = context.workload();
        Pace steady = new Pace(1, 60, context.slowdown());
        for (AckLevel acks : List.of(AckLevel.ALL, AckLevel.ALL, AckLevel.LEADER, AckLevel.NONE)) {
            add(1, "raw-acks-" + acks.text(), steady, process -> new RawSender(process, shared, acks));
        }
        add(shared.partitions().size(), "storm", steady, process -> new StormSender(process, shared));
        add(2, "raw-read", steady, process -> new RawReader(process, shared, shared.partitions()));
        add(1, "raw-commit", steady, process -> new RawCommitter(process, shared));
        add(1, "ends", steady, process -> new EndOffsetPoller(process, shared));
        // A member must stay within its session timeout.
        Pace member = new Pace(1, 60, Math.min(2, context.slowdown()));
        add(MEMBERS, "raw-group", member, process -> new RawMember(process, shared, shared.group(), SESSION_MS));
        Pace churn = new Pace(20, 150, Math.ceilDiv(context.slowdown(), 2));
        add(1, "churn", churn, process -> new TopicChurn(process, shared));
        add(
                changesAccess ? 1 : 0,
                "churn",
                new Pace(50, 400, churn.slowdown()),
                process -> new AccessChurn(process, shared));
        clients.forEach(this::start);
    }

    /** Starts the transactional workload, with few other clients so that a seed stays cheap. */
    void startTransactions() {
        WorkloadContext shared = context.workload();
        Pace steady = new Pace(1, 60, context.slowdown());
        Pace slow = new Pace(1, 150, context.slowdown());
        new TransactionLoad(shared.group()).producers(shared).forEach(factory -> add(1, "transactions", slow, factory));
        add(2, "read-committed", steady, process -> new CommittedReader(process, shared));
        add(1, "raw-acks-all", steady, process -> new RawSender(process, shared, AckLevel.ALL));
        add(1, "raw-read", slow, process -> new RawReader(process, shared, shared.partitions()));
        add(1, "moves", new Pace(1, 800, 1), process -> new ReplicaMover(process, shared));
        clients.forEach(this::start);
    }

    /** Starts a workload that visits one partition after another, so that most of them are quiescent at any time. */
    void startIdle() {
        WorkloadContext shared = context.workload();
        add(1, "idle-sender", new Pace(200, 600, 1), process -> RawSender.forIdlePartitions(process, shared));
        add(2, "raw-read", new Pace(1, 100, 1), process -> new RawReader(process, shared, shared.partitions()));
        add(1, "ends", new Pace(200, 1_000, 1), process -> new EndOffsetPoller(process, shared));
        clients.forEach(this::start);
    }

    /** Starts the workload for compacted topics, and a little traffic on the main topic. */
    void startCompaction(CompactionLoad load) {
        WorkloadContext shared = context.workload();
        Pace steady = new Pace(1, 60, context.slowdown());
        Pace slow = new Pace(1, 200, context.slowdown());
        load.writers().forEach(factory -> add(1, "write-keys", slow, factory));
        add(1, "read-keys", slow, load::scanner);
        load.movers().forEach(factory -> add(1, "moves", new Pace(1, 2_000, 1), factory));
        add(1, "raw-acks-all", steady, process -> new RawSender(process, shared, AckLevel.ALL));
        clients.forEach(this::start);
    }

    /**
     * Starts the clients of the drawn features, at a pace that keeps a seed cheap.
     *
     * @param idle the topic for {@link Feature#IDLE}
     * @param moved the topics for {@link Feature#MOVES}
     */
    void startSwarm(
            Set<Feature> features,
            @Nullable CompactionLoad compaction,
            WorkloadContext idle,
            List<WorkloadContext> moved) {
        WorkloadContext shared = context.workload();
        Pace steady = new Pace(1, 300, 1);
        Pace slow = new Pace(1, 500, 1);
        add(1, "raw-acks-all", steady, process -> new RawSender(process, shared, AckLevel.ALL));
        add(1, "raw-read", steady, process -> new RawReader(process, shared, shared.partitions()));
        for (Feature feature : features) {
            switch (feature) {
                case PRODUCE -> {
                    for (AckLevel acks : List.of(AckLevel.LEADER, AckLevel.NONE)) {
                        add(1, "raw-acks-" + acks.text(), steady, process -> new RawSender(process, shared, acks));
                    }
                    add(shared.partitions().size(), "storm", slow, process -> new StormSender(process, shared));
                    add(1, "ends", steady, process -> new EndOffsetPoller(process, shared));
                }
                case STREAMS -> {
                    add(1, "streams", slow, process -> new StreamSender(process, shared, true));
                    add(1, "streams", slow, process -> new StreamSender(process, shared, false));
                }
                case GROUPS -> {
                    add(1, "raw-commit", steady, process -> new RawCommitter(process, shared));
                    add(
                            MEMBERS,
                            "raw-group",
                            new Pace(1, 200, 1),
                            process -> new RawMember(process, shared, shared.group(), SESSION_MS));
                }
                case TRANSACTIONS -> {
                    new TransactionLoad(shared.group())
                            .producers(shared)
                            .forEach(factory -> add(1, "transactions", slow, factory));
                    add(1, "read-committed", steady, process -> new CommittedReader(process, shared));
                }
                case IDLE ->
                    add(1, "idle-sender", new Pace(200, 600, 1), process -> RawSender.forIdlePartitions(process, idle));
                case TOPIC_CHURN -> add(1, "churn", slow, process -> new TopicChurn(process, shared));
                case ACCESS_CHURN -> add(1, "churn", slow, process -> new AccessChurn(process, shared));
                case MOVES -> {
                    Pace rare = new Pace(1, 1_000L * moved.size(), 1);
                    moved.forEach(topic -> add(1, "moves", rare, process -> new ReplicaMover(process, topic)));
                }
                default -> {}
            }
        }
        if (compaction != null) {
            compaction.writers().forEach(factory -> add(1, "write-keys", slow, factory));
            add(1, "read-keys", slow, compaction::scanner);
            if (features.contains(Feature.MOVES)) {
                compaction.movers().forEach(factory -> add(1, "moves", new Pace(1, 3_000, 1), factory));
            }
        }
        clients.forEach(this::start);
    }

    private void add(int count, String load, Pace pace, Function<ClientProcess, RawClient> factory) {
        for (int i = 0; i < count; i++) {
            clients.add(new Running(new Kind(load, pace, factory), context.newProcess()));
        }
    }

    private void start(Running client) {
        SimulatedClientProcess process = client.process();
        Pace pace = client.kind().pace();
        context.workload()
                .history()
                .event(new HistoryEvent.Joined(process.number(), client.kind().load()));
        process.start(
                client.kind().factory().apply(process),
                () -> process.random().between(pace.minMs(), pace.maxMs()) * pace.slowdown());
    }

    /** Returns the host numbers of the current clients. */
    List<Integer> hosts() {
        return clients.stream().map(client -> client.process().host()).toList();
    }

    void crash(int pick) {
        int index = pick % clients.size();
        Running crashed = clients.get(index);
        crashed.process().crash();
        Running next = new Running(crashed.kind(), context.newProcess());
        clients.set(index, next);
        context.world().queue().in(SimulatedRun.us(REPLACEMENT_DELAY_MS), () -> {
            if (!isStopping) {
                start(next);
            }
        });
    }

    /** Stops starting turns. In-flight operations run to completion. */
    void stop() {
        isStopping = true;
        clients.forEach(client -> client.process().stop());
    }
}
