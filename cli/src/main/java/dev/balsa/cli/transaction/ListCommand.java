package dev.balsa.cli.transaction;

import dev.balsa.cli.AdminCommand;
import dev.balsa.cli.Table;
import dev.balsa.client.admin.TransactionDescription;
import dev.balsa.client.admin.TransactionState;
import java.io.IOException;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "list",
        description = "Lists transactional ids with the state of their latest transaction.",
        footer = {"", "Examples:", "  balsa transaction list", "  balsa transaction list --state ongoing"})
final class ListCommand extends AdminCommand {
    @Option(
            names = "--state",
            paramLabel = "STATE",
            description =
                    "Only this state: empty, ongoing, prepare_commit, prepare_abort, complete_commit or complete_abort; may be repeated.")
    private List<TransactionState> states = List.of();

    @Override
    protected void run() throws IOException {
        List<TransactionDescription> transactions = admin().transactions().list().stream()
                .filter(one -> states.isEmpty() || states.contains(one.state()))
                .toList();
        if (terminal.isJson()) {
            terminal.json(transactions.stream().map(TransactionView::summary).toList());
        } else {
            Table table = new Table("TRANSACTIONAL ID", "STATE", "OPEN SINCE", "TIMEOUT MS", "COORDINATOR");
            transactions.forEach(one -> table.row(
                    one.transactionalId(),
                    TransactionView.state(one),
                    TransactionView.started(one),
                    one.timeoutMs(),
                    one.coordinator()));
            table.lines().forEach(terminal::line);
        }
    }
}
