package dev.balsa.cli.membership;

import dev.balsa.cli.AdminCommand;
import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Table;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.MembershipDescription;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "rebalance",
        description = {
            "Spreads replicas over racks, and evens out the replicas and preferred leaders per broker.",
            "The cluster completes a rebalance by itself, also if this command is interrupted."
        },
        footer = {
            "",
            "Examples:",
            "  balsa cluster rebalance --dry-run",
            "  balsa cluster rebalance --throttle 50MiB",
            "  balsa cluster rebalance --status"
        })
public final class RebalanceCommand extends AdminCommand {
    @Mixin
    private Moves moves = new Moves();

    @Option(
            names = "--status",
            description = "Show the moves and other membership changes in progress, and start nothing.")
    private boolean status;

    @Option(
            names = "--cancel",
            description =
                    "Stop a rebalance and changes of replication factors, and revert the reassignments in progress. Decommissions continue.")
    private boolean cancel;

    @Override
    protected void run() throws IOException {
        BalsaAdmin admin = admin();
        if ((status && cancel) || ((status || cancel) && moves.isRequested())) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "--status and --cancel cannot be combined with each other, --dry-run or --throttle",
                    "balsa cluster rebalance --help");
        }
        if (status) {
            MembershipView.showStatus(admin.membership().describe(true), terminal);
        } else if (cancel) {
            showCancelled(admin.membership().cancelMoves());
        } else if (moves.run(admin, terminal, admin.membership()::rebalance, now -> !now.rebalancing())) {
            showResult(admin);
        }
    }

    private void showCancelled(MembershipDescription remaining) {
        if (terminal.isJson()) {
            MembershipView.showStatus(remaining, terminal);
        } else {
            terminal.line("cancelled; the partitions that were moving return to their previous brokers");
        }
    }

    private void showResult(BalsaAdmin admin) {
        if (terminal.isJson()) {
            MembershipView.showStatus(admin.membership().describe(false), terminal);
            return;
        }
        Table table = new Table("BROKER", "RACK", "REPLICAS");
        admin.describeCluster().brokers().forEach(broker -> table.row(broker.id(), broker.rack(), broker.replicas()));
        table.lines().forEach(terminal::line);
        terminal.line("the rebalance has ended; leadership follows automatically");
    }
}
