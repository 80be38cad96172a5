package dev.balsa.chaos.run;

import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.HistoryWriter;
import dev.balsa.chaos.lab.LabCluster;
import dev.balsa.chaos.nemesis.FaultEffects;
import dev.balsa.chaos.plan.RunNames;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Runs a workload under a fault plan and records the history. Has the same requirements as {@link LabCluster}. Stops
 * everything it started, even on failure.
 */
public final class ChaosRun {
    private final RunOptions options;
    private final BooleanSupplier shouldStop;
    private final Interruption interruption;
    private final Consumer<String> progress;

    /** @param progress receives one line per phase */
    public ChaosRun(RunOptions options, Consumer<String> progress) {
        this(options, new Interruption(), progress);
    }

    /** @param progress receives one line per phase */
    public ChaosRun(RunOptions options, Interruption interruption, Consumer<String> progress) {
        this(options, () -> false, interruption, progress);
    }

    /**
     * @param shouldStop polled during the fault phase; stopping early voids the history unless it shows an anomaly
     * @param progress receives one line per phase
     */
    public ChaosRun(RunOptions options, BooleanSupplier shouldStop, Consumer<String> progress) {
        this(options, shouldStop, new Interruption(), progress);
    }

    private ChaosRun(
            RunOptions options, BooleanSupplier shouldStop, Interruption interruption, Consumer<String> progress) {
        this.options = options;
        this.interruption = interruption;
        this.shouldStop = shouldStop;
        this.progress = progress;
    }

    /**
     * Once the cluster's machines exist, any failure ends the history with its cause and makes it void.
     *
     * @param historyFile the file to create or overwrite
     * @throws IOException if the machines cannot be created or the history cannot be written
     */
    public void run(Path historyFile) throws IOException, InterruptedException {
        Round round = new Round(options, RunNames.PLANNED, interruption, progress);
        try (HistoryWriter history = round.createHistory(historyFile)) {
            try (LabCluster cluster = LabCluster.create(
                    options.lab().forRun(options.loads(), options.plan().seed()),
                    (broker, exitCode, isExpected) ->
                            history.event(new HistoryEvent.BrokerExited(broker, exitCode, isExpected)))) {
                StepGuard guard = new StepGuard(history, cluster::healthFindings, progress);
                guard.attempt(() -> {
                    FaultEffects effects = new FaultEffects(cluster, /* watched= */ Set.of());
                    round.bootstrap(cluster, history, effects);
                    round.run(cluster, history, guard, effects, shouldStop);
                });
                new StepGuard(history, List::of, progress).attempt(cluster::close);
                interruption.recordIn(history);
            }
        }
    }
}
