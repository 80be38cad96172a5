package dev.balsa.chaos.simulated;

import dev.balsa.chaos.coverage.Invariant;
import dev.balsa.chaos.plan.Feature;
import dev.balsa.chaos.workload.BackupLoad;
import dev.balsa.chaos.workload.CompactionLoad;
import dev.balsa.chaos.workload.MirrorLoad;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Runs the mirror workload in a simulated cluster, which holds the copy. */
final class MirrorWorkload implements Workload {
    private final SimulatedCluster cluster;
    private final TaskProcesses processes = new TaskProcesses();
    private final MirrorLoad load;
    private CompletableFuture<?> promoted = new CompletableFuture<>();

    /** @param backups null unless the seed takes backups */
    MirrorWorkload(SimulatedCluster cluster, @Nullable BackupLoad backups) {
        this.cluster = cluster;
        this.load = new MirrorLoad(
                () -> processes.start(cluster.context()),
                cluster.main(),
                cluster.features(),
                cluster.world().random("mirror"));
        cluster.addOptions(CompactionLoad.BROKER_OPTIONS);
        if (backups != null) {
            backups.addExpiring(MirrorLoad.input(cluster.main()), false);
            backups.addExpiring(MirrorLoad.table(cluster.main()), true);
        }
    }

    @Override
    public void setUp() {
        if (cluster.has(Feature.TIERING)) {
            // The mirror adopts it with these options.
            cluster.createTopic(MirrorLoad.input(cluster.main()), cluster.topicConfigs());
        }
        await(load.setUp(), "the mirror has not created its topics");
    }

    @Override
    public void start() {
        promoted = load.start();
    }

    @Override
    public void settle() {
        load.heal();
    }

    @Override
    public void stop() {
        await(promoted, "the mirror topics are not promoted");
        load.stop();
    }

    @Override
    public void check() {
        await(load.check(), "the promoted topics are not read");
        processes.killAll();
    }

    @Override
    public void checkRestored(SimulatedClientContext restored) {
        await(
                load.checkRestored(
                        () -> processes.start(restored), restored.brokers().size()),
                "the restored mirror topics are not promoted");
        processes.killAll();
    }

    @Override
    public void close() {
        processes.killAll();
    }

    private void await(CompletableFuture<?> step, String obstacle) {
        cluster.waiter().until(Invariant.MIRROR_PROGRESS, step::isDone, () -> obstacle + ": " + load.obstacle());
    }
}
