package dev.balsa.chaos.simulated;

import dev.balsa.chaos.coverage.Invariant;
import dev.balsa.chaos.plan.Feature;
import dev.balsa.chaos.workload.WireLoad;

/** Clients of the Kafka listener on the main topic. Each kind of them must make progress after the faults. */
final class KafkaWorkload implements Workload {
    private static final long MAX_PAUSE_MS = 400;

    private final SimulatedCluster cluster;
    private final RecordWorkload records;
    private final WireLoad load;

    KafkaWorkload(SimulatedCluster cluster, RecordWorkload records) {
        this.cluster = cluster;
        this.records = records;
        this.load = new WireLoad(
                cluster.main(),
                cluster.context().brokers().stream().map(Hosts::kafkaListener).toList(),
                /* hasStoreFaults= */ cluster.has(Feature.STORE_FAULTS)
                        || cluster.has(Feature.OBJECT_CORRUPTION)
                        || cluster.has(Feature.OBJECT_LOSS),
                () -> cluster.clocks().boundMs());
        cluster.machines().forEach(SimulatedMachine::enableKafkaListener);
        cluster.addOptions(WireLoad.BROKER_OPTIONS);
    }

    @Override
    public void start() {
        for (WireLoad.Role role : WireLoad.Role.values()) {
            for (int i = role == WireLoad.Role.MEMBER ? 2 : 1; i > 0; i--) {
                records.start("kafka", process -> load.client(role, process, process::connect), 1, MAX_PAUSE_MS);
            }
        }
    }

    @Override
    public void settle() {
        load.expectProgress();
    }

    @Override
    public void stop() {
        cluster.waiter()
                .until(
                        Invariant.KAFKA_PROGRESS,
                        () -> load.stalled().isEmpty(),
                        () -> "these Kafka clients have made no progress: " + load.stalled());
    }
}
