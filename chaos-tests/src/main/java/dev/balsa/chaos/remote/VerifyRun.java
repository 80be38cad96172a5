package dev.balsa.chaos.remote;

import dev.balsa.chaos.cluster.ClusterHealth;
import dev.balsa.chaos.history.HistoryHeader;
import dev.balsa.chaos.history.HistoryWriter;
import dev.balsa.chaos.nemesis.Nemesis;
import dev.balsa.chaos.nemesis.PlanTime;
import dev.balsa.chaos.plan.Plan;
import dev.balsa.chaos.plan.PlanGenerator;
import dev.balsa.chaos.plan.PlanOptions;
import dev.balsa.chaos.plan.PlanText;
import dev.balsa.chaos.run.Phases;
import dev.balsa.chaos.run.StepGuard;
import dev.balsa.chaos.workload.Bootstrap;
import dev.balsa.chaos.workload.Load;
import dev.balsa.chaos.workload.LoadKind;
import dev.balsa.chaos.workload.WorkloadContext;
import dev.balsa.client.BalsaException;
import dev.balsa.client.UnsupportedVersionException;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.BrokerDescription;
import dev.balsa.client.admin.ClusterDescription;
import dev.balsa.client.admin.NewTopic;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Runs a workload against an existing cluster, with faults if the cluster allows them, then deletes the topics and
 * groups it created.
 */
public final class VerifyRun {
    private static final int MAX_REPLICAS = 3;

    private final VerifyOptions options;
    private final Consumer<String> progress;

    /** @param progress receives one line per phase */
    public VerifyRun(VerifyOptions options, Consumer<String> progress) {
        this.options = options;
        this.progress = progress;
    }

    /**
     * @param historyFile created or overwritten
     * @throws BalsaException if the cluster is unusable at the start
     * @throws IOException if the history cannot be written; any other failure ends it with the cause
     */
    public void run(Path historyFile) throws IOException, InterruptedException {
        try (BalsaAdmin admin = new BalsaAdmin(options.client())) {
            ClusterDescription cluster = admin.describeCluster();
            try (FaultApi api = FaultApi.of(admin, options.client())) {
                Plan plan = options.wantsFaults() && allowsFaults(api) ? plan() : null;
                try (HistoryWriter history =
                        HistoryWriter.create(historyFile, header(cluster, plan), System::nanoTime)) {
                    run(admin, cluster, api, plan, history);
                }
            }
        }
    }

    /** Whether every broker allows fault injection. Reports the reason if not. */
    private boolean allowsFaults(FaultApi api) {
        for (int broker : api.brokers()) {
            try {
                var _ = api.list(broker);
            } catch (FaultApi.FaultApiException e) {
                progress.accept("no faults are injected: " + e.getMessage());
                return false;
            }
        }
        return true;
    }

    private Plan plan() {
        List<String> partitions = IntStream.range(0, options.partitions())
                .mapToObj(number -> options.topic() + "-" + number)
                .toList();
        return PlanGenerator.generate(
                options.seed(),
                PlanOptions.of(
                        options.faultsMs(),
                        ApiInjection.KINDS,
                        partitions,
                        LoadKind.groups(options.loads(), options.group())));
    }

    private HistoryHeader header(ClusterDescription cluster, @Nullable Plan plan) {
        return new HistoryHeader(
                options.name(),
                options.seed(),
                cluster.brokers().size(),
                plan == null ? List.of() : PlanText.lines(plan),
                options.replay(),
                Instant.now().toString(),
                false,
                options.floor(plan == null ? 0 : plan.faults().size()),
                HistoryHeader.Limits.DEFAULT);
    }

    private void run(
            BalsaAdmin admin, ClusterDescription cluster, FaultApi api, @Nullable Plan plan, HistoryWriter history)
            throws IOException, InterruptedException {
        int alive = (int)
                cluster.brokers().stream().filter(BrokerDescription::alive).count();
        try (CleanUp cleanUp = new CleanUp(admin, options.name(), progress)) {
            admin.createTopic(new NewTopic(options.topic(), options.partitions(), Math.min(MAX_REPLICAS, alive)));
            StepGuard guard = new StepGuard(history, () -> ClusterHealth.findings(admin), progress);
            guard.attempt(() -> {
                try (Load load = new Load(
                        loads(admin, alive),
                        new Bootstrap(endpoints(cluster), options.client()),
                        "",
                        WorkloadContext.of(history, options.topic(), options.partitions(), options.group()),
                        List.of(),
                        options.sendsPerSecond())) {
                    Phases phases = new Phases(history, load, progress);
                    phases.quiet(options.quietMs());
                    if (plan == null) {
                        PlanTime.elapse(options.faultsMs());
                    } else {
                        Nemesis nemesis = new Nemesis(
                                api.brokers(), this::shortTimeoutAdmin, new ApiInjection(api), history, load);
                        phases.faults(nemesis, plan, () -> false, () -> {});
                    }
                    // The cluster has to be only as healthy as it was before the run.
                    Predicate<ClusterDescription> isRecovered = now -> now.isHealthy()
                            || (!cluster.isHealthy() && now.leaderless().isEmpty());
                    phases.finish(guard, () -> ClusterHealth.await(admin, Phases.HEAL_TIMEOUT, isRecovered), () -> {});
                }
            });
            cleanUp.announce();
        }
    }

    private Set<LoadKind> loads(BalsaAdmin admin, int alive) {
        Set<LoadKind> loads = EnumSet.copyOf(options.loads());
        if (alive < 2 && loads.remove(LoadKind.MOVES)) {
            progress.accept("skipping reassignments: there is only one broker");
        }
        if (loads.contains(LoadKind.TRANSACTIONS)) {
            try {
                var _ = admin.transactions().list();
            } catch (UnsupportedVersionException e) {
                loads.remove(LoadKind.TRANSACTIONS);
                progress.accept("skipping transactions: " + e.getMessage());
            }
        }
        return loads;
    }

    /** Returns the endpoints of all live brokers, so that the raw clients exercise each one. */
    private String endpoints(ClusterDescription cluster) {
        return String.join(
                ",",
                cluster.brokers().stream()
                        .filter(BrokerDescription::alive)
                        .map(BrokerDescription::endpoint)
                        .toList());
    }

    private BalsaAdmin shortTimeoutAdmin() {
        Map<String, String> client = new HashMap<>(options.client());
        client.put("request.timeout.ms", "2000");
        client.put("default.api.timeout.ms", "2000");
        return new BalsaAdmin(client);
    }
}
