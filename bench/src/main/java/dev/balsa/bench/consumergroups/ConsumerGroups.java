package dev.balsa.bench.consumergroups;

import dev.balsa.bench.cluster.BalsaCluster;
import dev.balsa.bench.cluster.ClusterScenario;
import dev.balsa.bench.runner.Await;
import dev.balsa.bench.runner.Machine;
import dev.balsa.bench.runner.Trial;
import dev.balsa.client.admin.NewTopic;
import dev.balsa.proto.v1.GroupServiceGrpc;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The client and three brokers share the machine. */
@Command(name = "consumer-groups", description = "Commit throughput, rebalance time and the cost of idle groups.")
public final class ConsumerGroups extends ClusterScenario {
    private static final String TOPIC = "benchmark";
    private static final int COMMITTERS = 200;

    @Option(names = "--members", paramLabel = "N", description = "The size of the group that rebalances.")
    private int members = 500;

    @Option(names = "--idle-groups", paramLabel = "N")
    private int idleGroups = 1_000;

    public ConsumerGroups() {
        super(1);
    }

    @Override
    protected void measure(Trial trial) throws Exception {
        try (BalsaCluster cluster = balsa(trial);
                CoordinatorChannels channels =
                        new CoordinatorChannels(cluster.processes().endpoint(1))) {
            cluster.start();
            cluster.admin().createTopic(new NewTopic(TOPIC, members, 1));
            List<Long> pids = cluster.pids();
            idle(trial, pids, "without groups");
            // New JVMs spend half of their CPU time on JIT compilation.
            new CommitLoad(channels, TOPIC, "warm-up-", 5 * COMMITTERS, 1).measure(Duration.ZERO, trial.seconds(30));
            commit(trial, pids, channels, COMMITTERS, 1);
            commit(trial, pids, channels, 5 * COMMITTERS, 1);
            commit(trial, pids, channels, COMMITTERS, 10);
            rebalance(trial, channels, "sticky");
            rebalance(trial, channels, "range");
            for (int i = 0; i < idleGroups; i += COMMITTERS) {
                new CommitLoad(channels, TOPIC, "idle-" + i + "-", Math.min(COMMITTERS, idleGroups - i), 1)
                        .measure(Duration.ZERO, Duration.ofSeconds(1));
            }
            idle(trial, pids, "with " + idleGroups + " more groups");
        }
    }

    private static void idle(Trial trial, List<Long> pids, String state) {
        trial.pause(5);
        trial.add("Idle CPU per broker " + state + ", % of a core", Machine.cpuPercent(pids, () -> trial.pause(10)));
    }

    /** Also reports CPU time per request, which indicates capacity even on a busy machine. */
    private static void commit(Trial trial, List<Long> pids, CoordinatorChannels channels, int consumers, int offsets)
            throws InterruptedException {
        CommitLoad load =
                new CommitLoad(channels, TOPIC, "committer-" + consumers + "-" + offsets + "-", consumers, offsets);
        double brokersBefore = Machine.cpuSeconds(pids);
        double clientBefore = Machine.ownCpuSeconds();
        double rate = load.measure(trial.seconds(5), trial.seconds(15));
        double microsPerRequest = 1e6 / load.completedCount();
        String name = consumers + " consumers, " + offsets + " per request: ";
        trial.add(name + "offsets/s", rate * offsets);
        trial.add(name + "latency", load.latencies());
        trial.add(name + "broker CPU per request, us", (Machine.cpuSeconds(pids) - brokersBefore) * microsPerRequest);
        trial.add(name + "client CPU per request, us", (Machine.ownCpuSeconds() - clientBefore) * microsPerRequest);
        trial.add(name + "failed requests", (double) load.failures());
    }

    private void rebalance(Trial trial, CoordinatorChannels channels, String assignor) throws Exception {
        String group = "large-" + assignor;
        LongAdder failures = new LongAdder();
        List<BenchMember> all = IntStream.range(0, members)
                .mapToObj(i -> new BenchMember(
                        GroupServiceGrpc.newStub(channels.to(group, i)), group, TOPIC, assignor, failures))
                .toList();
        all.forEach(BenchMember::join);
        trial.time(assignor + ": " + members + " members join, until stable", () -> awaitStable(all));
        List<BenchMember> staying = all.subList(members / 10, members);
        all.subList(0, members / 10).forEach(BenchMember::leave);
        trial.time(assignor + ": " + members / 10 + " of them leave, until stable", () -> awaitStable(staying));
        trial.add(assignor + ": failed requests", failures.doubleValue());
        staying.forEach(BenchMember::leave);
    }

    /** Waits until all partitions are assigned evenly. */
    private void awaitStable(List<BenchMember> active) {
        int ceiling = Math.ceilDiv(members, active.size());
        Await.until(
                "a stable group",
                () -> active.stream().allMatch(member -> member.hasJoined() && member.partitions() <= ceiling)
                        && active.stream().mapToInt(BenchMember::partitions).sum() == members);
    }
}
