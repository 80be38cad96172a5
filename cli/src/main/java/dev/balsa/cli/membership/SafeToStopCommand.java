package dev.balsa.cli.membership;

import dev.balsa.cli.AdminCommand;
import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Units;
import dev.balsa.cli.Waiting;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.admin.BalsaAdmin;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "safe-to-stop",
        description = {
            "Checks that every partition and the controller quorum keep a majority of in-sync voters without these brokers.",
            "Exits with 0 if so, and otherwise lists the partitions and exits with 4."
        },
        footer = {"", "Examples:", "  balsa broker safe-to-stop 2", "  balsa broker safe-to-stop 2 5 --wait 300"})
final class SafeToStopCommand extends AdminCommand {
    @Parameters(
            paramLabel = "BROKER",
            arity = "1..*",
            split = ",",
            description = "Ids of the brokers that would be down together.")
    private List<Integer> brokers = List.of();

    @Option(
            names = "--wait",
            paramLabel = "DURATION",
            converter = Units.WholeSeconds.class,
            description = "Keep checking for this long before giving up.")
    private int waitSeconds;

    @Override
    protected void run() throws IOException {
        List<String> atRisk = check(admin()).stream().map(String::valueOf).toList();
        String subject = brokers.size() == 1 ? "broker " + brokers.getFirst() : "brokers " + brokers;
        if (terminal.isJson()) {
            terminal.json(new TreeMap<>(Map.of("safe", atRisk.isEmpty(), "at_risk", atRisk)));
        } else if (atRisk.isEmpty()) {
            terminal.line("safe to stop " + subject);
        } else {
            atRisk.forEach(terminal::line);
        }
        if (!atRisk.isEmpty()) {
            throw new CommandFailure(
                    ExitCode.CONFLICT,
                    "stopping " + subject + " would cost the quorum of " + atRisk.size() + " partitions, such as "
                            + atRisk.getFirst(),
                    "balsa cluster health for replicas that are down or behind; a replication factor below 3 never survives a stop");
        }
    }

    private List<TopicPartition> check(BalsaAdmin admin) {
        long deadlineNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(waitSeconds);
        List<TopicPartition> atRisk = admin.membership().checkStop(brokers);
        while (!atRisk.isEmpty() && System.nanoTime() - deadlineNanos < 0) {
            terminal.progress("waiting for " + atRisk.size() + " partitions, such as " + atRisk.getFirst());
            LockSupport.parkNanos(4 * Waiting.POLL_NANOS);
            atRisk = admin.membership().checkStop(brokers);
        }
        return atRisk;
    }
}
