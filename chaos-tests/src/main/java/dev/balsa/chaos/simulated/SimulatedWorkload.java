package dev.balsa.chaos.simulated;

import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.plan.Feature;
import dev.balsa.chaos.workload.ClientProcess;
import dev.balsa.chaos.workload.RawClient;
import dev.balsa.chaos.workload.RawWorkload;
import dev.balsa.chaos.workload.Topics;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Function;

/** The clients of a simulated run. A crashed client is replaced by another of the same kind. */
final class SimulatedWorkload {
    private static final long REPLACEMENT_DELAY_MS = 200;
    /** The range of the pause between a client's turns. */
    private record Pace(long minMs, long maxMs, int slowdown) {}

    /** @param load the workload's name in the history */
    private record Kind(String load, Pace pace, Function<ClientProcess, RawClient> factory) {}

    private record Running(Kind kind, SimulatedClientProcess process) {}

    private final SimulatedClientContext context;
    private final Topics topics;
    private final List<Running> clients = new ArrayList<>();
    private boolean isStopping;

    SimulatedWorkload(SimulatedClientContext context, Topics topics) {
        this.context = context;
        this.topics = topics;
    }

    /** Starts the clients of the drawn features, at a pace that keeps a seed cheap. */
    void startSwarm(Set<Feature> features) {
        for (RawWorkload workload : RawWorkload.values()) {
            // Moves are equally frequent, however many topics have a mover.
            long stretch = workload == RawWorkload.MOVERS ? topics.moved().size() : 1;
            workload.simulated()
                    .filter(use -> features.containsAll(use.features()))
                    .ifPresent(use -> add(new Pace(use.minPauseMs(), use.maxPauseMs() * stretch, 1), workload));
        }
        clients.forEach(this::start);
    }

    /**
     * Starts producers, readers and a group at a high rate.
     *
     * @param changesAccess whether a client also changes users, ACLs and quotas
     */
    void startRaw(boolean changesAccess) {
        add(
                upTo(60),
                RawWorkload.QUORUM_SENDER,
                RawWorkload.QUORUM_SENDER,
                RawWorkload.LEADER_SENDER,
                RawWorkload.UNACKNOWLEDGED_SENDER,
                RawWorkload.STORMS);
        add(upTo(60), RawWorkload.READER, RawWorkload.READER, RawWorkload.COMMITTER, RawWorkload.END_OFFSETS);
        // A member must stay within its session timeout.
        add(new Pace(1, 60, Math.min(2, context.slowdown())), RawWorkload.MEMBERS);
        int churnSlowdown = Math.ceilDiv(context.slowdown(), 2);
        add(new Pace(20, 150, churnSlowdown), RawWorkload.TOPIC_CHURN);
        if (changesAccess) {
            add(new Pace(50, 400, churnSlowdown), RawWorkload.ACCESS_CHURN);
        }
        clients.forEach(this::start);
    }

    /** Starts the transactional workload, with few other clients so that a seed stays cheap. */
    void startTransactions() {
        add(upTo(150), RawWorkload.TRANSACTIONS);
        add(upTo(60), RawWorkload.COMMITTED_READER, RawWorkload.COMMITTED_READER, RawWorkload.QUORUM_SENDER);
        add(upTo(150), RawWorkload.READER);
        add(new Pace(1, 800, 1), RawWorkload.MOVERS);
        clients.forEach(this::start);
    }

    /** Starts a workload that visits one partition after another, so that most of them are quiescent at any time. */
    void startIdle() {
        add(new Pace(200, 600, 1), RawWorkload.IDLE_SENDER);
        add(new Pace(1, 100, 1), RawWorkload.READER, RawWorkload.READER);
        add(new Pace(200, 1_000, 1), RawWorkload.END_OFFSETS);
        clients.forEach(this::start);
    }

    /** Starts the workload for compacted topics, and a little traffic on the main topic. */
    void startCompaction() {
        add(upTo(200), RawWorkload.KEY_WRITERS, RawWorkload.KEY_SCANNER);
        add(new Pace(1, 2_000, 1), RawWorkload.KEY_MOVERS);
        add(upTo(60), RawWorkload.QUORUM_SENDER);
        clients.forEach(this::start);
    }

    private Pace upTo(long maxMs) {
        return new Pace(1, maxMs, context.slowdown());
    }

    private void add(Pace pace, RawWorkload... workloads) {
        for (RawWorkload workload : workloads) {
            String name = workload.simulated().orElseThrow().name();
            for (Function<ClientProcess, RawClient> factory : workload.clients(topics)) {
                clients.add(new Running(new Kind(name, pace, factory), context.newProcess()));
            }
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
