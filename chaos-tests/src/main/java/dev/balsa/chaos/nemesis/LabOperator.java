package dev.balsa.chaos.nemesis;

import dev.balsa.chaos.lab.BrokerHost;
import dev.balsa.chaos.lab.LabCluster;
import dev.balsa.chaos.plan.Misconfiguration;
import dev.balsa.chaos.plan.OperatorScript;
import dev.balsa.chaos.plan.OperatorScript.Action;
import dev.balsa.chaos.plan.OperatorScript.AwaitHealth;
import dev.balsa.chaos.plan.OperatorScript.Configure;
import dev.balsa.chaos.plan.OperatorScript.OnBroker;
import dev.balsa.chaos.plan.OperatorScript.Recover;
import dev.balsa.chaos.plan.OperatorScript.Sleep;
import dev.balsa.chaos.plan.OperatorScript.Step;
import dev.balsa.cli.Balsa;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.ArrayList;
import java.util.List;

/** Executes an {@link OperatorScript} on real broker processes. Thread-safe; scripts may overlap. */
record LabOperator(LabCluster cluster, Downtime downtime, HealthMonitor health) {
    private static final String BACKUP = "backup";
    private static final long RETRY_MS = 300;

    /** Blocks until the last step has completed. */
    void execute(OperatorScript script) throws IOException, InterruptedException {
        for (Step step : script.steps()) {
            switch (step) {
                case OnBroker(Action action, int broker) -> apply(action, cluster.host(broker));
                case Configure(int broker, Misconfiguration mistake) -> cluster.configure(broker, mistake);
                case Sleep(long durationMs) -> {
                    // A script's times assume that brokers start instantly, but a JVM takes seconds on a busy machine.
                    cluster.awaitListening();
                    PlanTime.elapse(durationMs);
                }
                case Recover() -> recover();
                case AwaitHealth(boolean clearsQuarantine) -> health.awaitHealthy(clearsQuarantine);
            }
        }
    }

    private void apply(Action action, BrokerHost host) throws IOException {
        switch (action) {
            case KILL -> {
                downtime.begin(host);
                host.kill();
            }
            case START -> downtime.end(host);
            case WIPE -> host.wipe();
            case BACK_UP -> host.copyDisk(BACKUP);
            case RESTORE -> host.restoreDisk(BACKUP);
            case DELETE_STATE -> host.disk().delete("state");
            case CUT_OFF, RECONNECT -> throw new IllegalArgumentException(action + " exists only in the simulator");
        }
    }

    /** Runs the operator's command, and repeats it while the wiped brokers are still joining. */
    private void recover() throws IOException, InterruptedException {
        long deadlineNanos = System.nanoTime() + LabCluster.START_TIMEOUT.toNanos();
        List<String> arguments =
                new ArrayList<>(List.of("cluster", "recover", "--execute", "--bootstrap", cluster.bootstrap()));
        cluster.operatorSecurity().forEach((key, value) -> arguments.addAll(List.of("-X", key + "=" + value)));
        while (true) {
            StringWriter output = new StringWriter();
            PrintWriter out = new PrintWriter(output, true);
            if (Balsa.commandLine().setOut(out).setErr(out).execute(arguments.toArray(String[]::new)) == 0) {
                return;
            }
            cluster.checkBrokers();
            if (System.nanoTime() - deadlineNanos > 0) {
                throw new IOException("balsa cluster recover failed: " + output);
            }
            PlanTime.elapse(RETRY_MS);
        }
    }
}
