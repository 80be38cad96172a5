package dev.balsa.cli.transaction;

import dev.balsa.cli.AdminCommand;
import dev.balsa.cli.Json;
import dev.balsa.client.admin.BalsaAdmin;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "abort",
        description = {
            "Aborts the open transaction of a transactional id, as its timeout would, so that read_committed consumers continue.",
            "A producer that is still running gets an abortable error and can begin the next transaction."
        },
        footer = {"", "Example:", "  balsa transaction abort billing-1 --yes"})
final class AbortCommand extends AdminCommand {
    @Parameters(paramLabel = "ID", description = "The transactional id.")
    private String id = "";

    @Option(names = "--yes", description = "Skip the confirmation prompt.")
    private boolean yes;

    @Override
    protected void run() throws IOException {
        BalsaAdmin admin = admin();
        if (!yes) {
            terminal.confirm("Abort the open transaction of " + id + " and discard its records?", "--yes");
        }
        if (admin.transactions().abort(id)) {
            terminal.result(Json.of("transactional_id", id, "aborted", true), "aborted the open transaction of " + id);
        } else {
            terminal.result(
                    Json.of("transactional_id", id, "aborted", false),
                    id + " has no open transaction; its state is "
                            + TransactionView.state(admin.transactions().describe(id)));
        }
    }
}
