package dev.balsa.cli.membership;

import dev.balsa.cli.AdminCommand;
import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Json;
import dev.balsa.cli.Units;
import dev.balsa.cli.Waiting;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.StopCheck;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "safe-to-stop",
        description = {
            "Checks that every partition and the controller quorum keep a majority of in-sync voters without these brokers.",
            "Also checks that no address or certificate would break their return, or the clients that move to other brokers.",
            "Exits with 0 if so, and otherwise lists the reasons and exits with 4."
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

    @Option(
            names = "--ignore",
            paramLabel = "KIND",
            split = ",",
            description = "Disregard this kind of address or certificate problem, because the restart corrects it.")
    private List<String> ignored = new ArrayList<>();

    @Override
    protected void run() throws IOException {
        StopCheck check = await(admin());
        List<String> atRisk = check.atRisk().stream().map(String::valueOf).toList();
        String subject = brokers.size() == 1 ? "broker " + brokers.getFirst() : "brokers " + brokers;
        terminal.result(
                Json.of(
                        "at_risk",
                        atRisk,
                        "safe",
                        check.isSafe(),
                        "blockers",
                        check.blockers(),
                        "warnings",
                        check.warnings()),
                check.isSafe() ? List.of("safe to stop " + subject) : reasons(check));
        check.warnings().forEach(warning -> terminal.progress("warning: " + warning.message()));
        if (!atRisk.isEmpty()) {
            throw new CommandFailure(
                    ExitCode.CONFLICT,
                    "stopping " + subject + " would cost the quorum of " + atRisk.size() + " partitions, such as "
                            + atRisk.getFirst(),
                    "balsa cluster health for replicas that are down or behind, and for broken links; a replication factor below 3 never survives a stop");
        }
        if (!check.isSafe()) {
            throw new CommandFailure(
                    ExitCode.CONFLICT,
                    "stopping " + subject + " would expose a problem of an address or a certificate",
                    "the remedy that it names, or --ignore "
                            + check.blockers().getFirst().kind() + " if this restart corrects it");
        }
    }

    private static List<String> reasons(StopCheck check) {
        return Stream.concat(
                        check.atRisk().stream().map(String::valueOf),
                        check.blockers().stream().map(problem -> problem.kind() + ": " + problem.message()))
                .toList();
    }

    private StopCheck await(BalsaAdmin admin) {
        long deadlineNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(waitSeconds);
        StopCheck check = check(admin);
        while (!check.isSafe() && System.nanoTime() - deadlineNanos < 0) {
            String partitions = check.atRisk().isEmpty() ? "" : check.atRisk().size() + " partitions, such as ";
            terminal.progress("waiting for " + partitions + reasons(check).getFirst());
            LockSupport.parkNanos(4 * Waiting.POLL_NANOS);
            check = check(admin);
        }
        return check;
    }

    private StopCheck check(BalsaAdmin admin) {
        StopCheck check = admin.membership().checkStop(brokers);
        return new StopCheck(
                check.atRisk(),
                check.blockers().stream()
                        .filter(problem -> !ignored.contains(problem.kind()))
                        .toList(),
                check.warnings());
    }
}
