package dev.balsa.cli.membership;

import dev.balsa.cli.Table;
import dev.balsa.cli.Terminal;
import dev.balsa.client.admin.MembershipDescription;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/** Prints membership goals and moves. */
final class MembershipView {
    static final String STATUS_COMMAND = "balsa cluster rebalance --status";

    private MembershipView() {}

    static void showStatus(MembershipDescription status, Terminal terminal) {
        if (terminal.isJson()) {
            terminal.json(status);
            return;
        }
        terminal.line("controllers " + status.controllerVoters()
                + (status.controllers().equals(status.controllerVoters())
                        ? ""
                        : ", changing to " + status.controllers()));
        status.drained().forEach(id -> terminal.line("broker " + id + " is drained"));
        status.decommissioning().forEach(id -> terminal.line("broker " + id + " is being decommissioned"));
        status.replicationFactors()
                .forEach((topic, factor) ->
                        terminal.line("topic " + topic + " is changing to replication factor " + factor));
        if (status.rebalancing()) {
            terminal.line("a rebalance is in progress");
        }
        showMoves(status, terminal);
        terminal.line(progress(status));
    }

    static void showPlan(MembershipDescription plan, Terminal terminal) {
        if (terminal.isJson()) {
            terminal.json(plan);
            return;
        }
        showMoves(plan, terminal);
        long copies = plan.moves().stream()
                .filter(move -> !move.from().containsAll(move.to()))
                .count();
        terminal.line("dry run: " + plan.remainingMoves() + " partitions would change"
                + (plan.moves().size() == plan.remainingMoves() ? ", " + copies + " of them by copying data" : ""));
    }

    /** Summarizes the remaining work on one line. */
    static String progress(MembershipDescription status) {
        List<MembershipDescription.Move> started = status.moves().stream()
                .filter(MembershipDescription.Move::started)
                .toList();
        StringBuilder line = new StringBuilder(
                status.remainingMoves() + " partitions left to move, " + started.size() + " in progress");
        started.stream()
                .mapToInt(MembershipDescription.Move::percentCopied)
                .filter(percent -> percent >= 0)
                .average()
                .ifPresent(
                        percent -> line.append(" (").append(Math.round(percent)).append(" % copied)"));
        if (status.throttleBytesPerSecond() > 0) {
            line.append(String.format(
                    Locale.ROOT, ", throttled to %.2f MiB/s", status.throttleBytesPerSecond() / (double) (1 << 20)));
        }
        List<Integer> down = status.down().stream()
                .filter(id -> !status.decommissioning().contains(id))
                .toList();
        return line + (down.isEmpty() ? "" : "; brokers " + down + " are down, and moves may wait for them");
    }

    private static void showMoves(MembershipDescription status, Terminal terminal) {
        if (!status.moves().isEmpty()) {
            Table table = new Table("PARTITION", "FROM", "TO", "STATE");
            status.moves().forEach(move -> table.row(move.partition(), ids(move.from()), ids(move.to()), state(move)));
            table.lines().forEach(terminal::line);
        }
        if (status.remainingMoves() > status.moves().size()) {
            terminal.line("and " + (status.remainingMoves() - status.moves().size()) + " more");
        }
    }

    private static String state(MembershipDescription.Move move) {
        if (!move.started()) {
            return "planned";
        }
        return move.percentCopied() < 0 ? "moving" : move.percentCopied() + " % copied";
    }

    private static String ids(List<Integer> brokers) {
        return brokers.stream().map(String::valueOf).collect(Collectors.joining(","));
    }
}
