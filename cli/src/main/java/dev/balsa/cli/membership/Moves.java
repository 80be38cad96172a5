package dev.balsa.cli.membership;

import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Terminal;
import dev.balsa.cli.Units;
import dev.balsa.cli.Waiting;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.MembershipDescription;
import dev.balsa.client.admin.MoveOptions;
import java.util.OptionalLong;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options and the course of a command that moves replicas. */
public final class Moves {

    @Mixin
    private Waiting waiting = new Waiting(MembershipView.STATUS_COMMAND);

    @Option(names = "--dry-run", description = "Print the planned moves and change nothing.")
    private boolean dryRun;

    @Option(
            names = "--throttle",
            paramLabel = "BYTES",
            description =
                    "Bytes per second that each broker copies to new replicas, such as 50MiB; 0 for no limit. Ends with the last move. Repeat the command to change it.")
    private @Nullable String throttle;

    /** Returns whether {@code --dry-run} or {@code --throttle} was given. */
    public boolean isRequested() {
        return dryRun || throttle != null;
    }

    /**
     * Starts an operation and waits for it, or prints its plan.
     *
     * @return whether the operation has ended
     */
    public boolean run(
            BalsaAdmin admin,
            Terminal terminal,
            Function<MoveOptions, MembershipDescription> start,
            Predicate<MembershipDescription> hasEnded) {
        MoveOptions options = new MoveOptions(throttle(), dryRun);
        // Discovers the other brokers, since the bootstrap broker may be the one that leaves.
        admin.describeCluster();
        MembershipDescription accepted = start.apply(options);
        if (dryRun) {
            MembershipView.showPlan(accepted, terminal);
            return false;
        }
        terminal.progress(MembershipView.progress(accepted));
        boolean isEnded = waiting.until(
                () -> hasEnded.test(admin.membership().describe(false)),
                () -> MembershipView.progress(admin.membership().describe(true)),
                terminal);
        if (!isEnded && terminal.isJson()) {
            MembershipView.showStatus(accepted, terminal);
        }
        return isEnded;
    }

    private OptionalLong throttle() {
        try {
            return throttle == null ? OptionalLong.empty() : OptionalLong.of(Units.bytes(throttle));
        } catch (IllegalArgumentException e) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "--throttle: '" + throttle + "' is not a size",
                    "bytes per second, such as 1000000, 512KiB or 50MiB");
        }
    }
}
