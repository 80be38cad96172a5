package dev.balsa.cli.membership;

import dev.balsa.cli.AdminCommand;
import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Waiting;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.BrokerDescription;
import dev.balsa.client.admin.ClusterDescription;
import dev.balsa.client.admin.MembershipDescription;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.locks.LockSupport;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "decommission",
        description = {
            "Moves all replicas off a running or dead broker, then removes it from the cluster.",
            "A running broker exits afterwards. Its data directory can never rejoin."
        },
        footer = {
            "",
            "Examples:",
            "  balsa broker decommission 4 --dry-run",
            "  balsa broker decommission 4 --throttle 50MiB"
        })
final class DecommissionCommand extends AdminCommand {
    @Mixin
    private Moves moves = new Moves();

    /** Well above the time that the controller needs to declare a broker dead. */
    private static final Duration OVERRIDE_TIMEOUT = Duration.ofMinutes(1);

    @Parameters(paramLabel = "BROKER", description = "Broker id.")
    private int broker;

    @Option(names = "--force", description = "Remove a broker that is down although it had reported a divergence.")
    private boolean force;

    private OptionalLong overrideAwaitedSinceNanos = OptionalLong.empty();

    @Override
    protected void run() throws IOException {
        BalsaAdmin admin = admin();
        if (moves.run(
                admin,
                terminal,
                options -> admin.membership().decommission(broker, options, force),
                status -> hasEnded(admin, status))) {
            awaitRemoval(admin);
            if (terminal.isJson()) {
                MembershipView.showStatus(admin.membership().describe(false), terminal);
            } else {
                terminal.line("broker " + broker + " is decommissioned");
            }
        }
    }

    /** A divergence ends only when an operator resolves it, so the command does not wait for that. */
    private boolean hasEnded(BalsaAdmin admin, MembershipDescription status) {
        if (!status.decommissioning().contains(broker)) {
            return true;
        }
        if (status.remainingMoves() == 0) {
            ClusterDescription cluster = admin.describeCluster();
            // A broker that does not respond lists no limits.
            boolean isOverridden = force
                    && cluster.brokers().stream()
                            .anyMatch(one -> one.id() == broker && one.limits().isEmpty());
            for (ClusterDescription.Problem problem : cluster.problems()) {
                if (problem.kind().equals("DIVERGED") && problem.broker() == broker) {
                    if (isOverridden) {
                        requireOverrideInEffect();
                        return false;
                    }
                    throw new CommandFailure(
                            ExitCode.CONFLICT,
                            "the decommission is waiting, because " + problem.message(),
                            "resolve the divergence; the decommission then completes by itself");
                }
            }
        }
        return false;
    }

    /** Heartbeats end the override. Renewing it here could restart a decommission that was just cancelled. */
    private void requireOverrideInEffect() {
        long nowNanos = System.nanoTime();
        overrideAwaitedSinceNanos = OptionalLong.of(overrideAwaitedSinceNanos.orElse(nowNanos));
        if (nowNanos - overrideAwaitedSinceNanos.getAsLong() > OVERRIDE_TIMEOUT.toNanos()) {
            throw new CommandFailure(
                    ExitCode.CONFLICT,
                    "the decommission is still waiting; --force ends if broker " + broker
                            + " reports its divergence again",
                    "the same command again, now that the broker is down");
        }
    }

    /** The broker that responds may learn of the removal a moment after the controller. */
    private void awaitRemoval(BalsaAdmin admin) {
        while (true) {
            Optional<BrokerDescription> listed = admin.describeCluster().brokers().stream()
                    .filter(one -> one.id() == broker)
                    .findAny();
            if (listed.isEmpty()) {
                return;
            }
            if (!listed.get().state().equals("DECOMMISSIONING")) {
                throw new CommandFailure(
                        ExitCode.CONFLICT,
                        "the decommission of broker " + broker + " was cancelled",
                        "the same command again");
            }
            LockSupport.parkNanos(Waiting.POLL_NANOS);
        }
    }
}
