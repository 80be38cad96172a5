package dev.balsa.chaos.simulated;

import dev.balsa.chaos.plan.Feature;
import dev.balsa.chaos.workload.ClientProcess;
import dev.balsa.chaos.workload.Coverage;
import dev.balsa.chaos.workload.RawClient;
import dev.balsa.chaos.workload.WorkloadContext;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;

/** The workloads that only tiered topics have. The other workloads' topics are tiered as well. */
final class TieringLoad {
    static final String TOPIC = "archive";

    private final SimulatedClientContext context;
    private final List<SimulatedClientProcess> writers = new ArrayList<>();
    private final SimulatedClientProcess reader;
    private final RetentionScanner scanner;
    private final ArchiveAdmin admin;

    /** Starts the clients, once the topic exists with these options. */
    TieringLoad(SimulatedClientContext context, Map<String, String> configs, Set<Feature> features, Coverage coverage) {
        this.context = context;
        WorkloadContext workload = context.workload();
        RetentionOracle oracle = new RetentionOracle(TOPIC, context.world()::nowMs);
        reader = context.newProcess();
        scanner = new RetentionScanner(reader, workload, oracle);
        reader.start(scanner, () -> reader.random().between(300, 2_500));
        SimulatedClientProcess operator = context.newProcess();
        admin = new ArchiveAdmin(operator, workload, oracle, configs, coverage);
        operator.start(admin, () -> 1);
        startWriter(process -> new RetentionWriter(process, workload, oracle));
        if (features.contains(Feature.TOPIC_CHURN)) {
            startWriter(process -> new TieredChurn(process, workload));
        }
    }

    private void startWriter(Function<ClientProcess, RawClient> factory) {
        SimulatedClientProcess process = context.newProcess();
        process.start(factory.apply(process), () -> process.random().between(1, 800));
        writers.add(process);
    }

    void stop() {
        writers.forEach(SimulatedClientProcess::stop);
        admin.finish();
    }

    /** Stops the reader. */
    void close() {
        reader.stop();
    }

    void awaitScanSince(long timeMs) {
        new Waiter(context.world())
                .until("liveness", () -> scanner.hasScannedSince(timeMs), () -> TOPIC + " is not readable");
    }
}
