package dev.balsa.chaos.nemesis;

import dev.balsa.chaos.history.HistoryEvent.FaultPhase;
import dev.balsa.chaos.history.HistoryWriter;
import dev.balsa.chaos.lab.BrokerHost;
import dev.balsa.chaos.lab.LabCluster;
import dev.balsa.chaos.plan.Parameter;
import dev.balsa.chaos.plan.Plan;
import dev.balsa.chaos.plan.PlannedFault;
import dev.balsa.chaos.plan.Target;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;

/** Starts a new cluster of real processes, and kills and restarts brokers while they create it. */
public final class BootstrapCrashes {
    private static final long STEP_MS = 10;

    private BootstrapCrashes() {}

    /** Returns when the plan's last bootstrap crash is over; the cluster may not be ready yet. */
    public static void start(LabCluster cluster, Plan plan, HistoryWriter history, FaultEffects effects)
            throws IOException, InterruptedException {
        cluster.start();
        for (PlannedFault planned : plan.duringBootstrap()) {
            int broker = planned.target() instanceof Target.One(int pick)
                    ? 1 + pick % cluster.hosts().size()
                    : ((Target.Broker) planned.target()).id();
            BrokerHost host = cluster.host(broker);
            while (host.isStarting() && !Files.exists(host.disk().data())) {
                PlanTime.elapse(STEP_MS);
            }
            PlanTime.elapse(STEP_MS * planned.fault().get(Parameter.STEP));
            history.event(planned.event(FaultPhase.BEGIN, List.of(broker)));
            FaultEffects.Watch watch = effects.watch(planned, List.of(broker));
            host.kill();
            watch.end();
            host.start();
            history.event(planned.event(FaultPhase.HEAL, List.of(broker)));
        }
    }
}
