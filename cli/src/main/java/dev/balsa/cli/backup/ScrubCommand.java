package dev.balsa.cli.backup;

import dev.balsa.cli.AdminCommand;
import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Json;
import dev.balsa.cli.Waiting;
import dev.balsa.client.admin.BackupAdmin;
import dev.balsa.client.admin.ScrubStatus;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "scrub",
        description = {
            "Checks the objects of this cluster's tiered topics and backups now, and repairs them from intact copies.",
            "Exits with 1 if objects remain missing or corrupt."
        },
        footer = {"", "Examples:", "  balsa backup scrub --quick", "  balsa backup scrub --no-wait"})
final class ScrubCommand extends AdminCommand {
    @Mixin
    private Waiting waiting = new Waiting(BackupView.STATUS_COMMAND);

    @Option(names = "--quick", description = "Only check that the objects exist with their sizes, without downloads.")
    private boolean quick;

    private ScrubStatus scrub = new ScrubStatus(0, 0, 0, 0, "", List.of(), 0);

    @Override
    protected void run() throws IOException {
        BackupAdmin backups = admin().backups();
        long number = quick ? backups.scrubQuickly() : backups.scrub();
        var poller = new StatusPoller(backups::status);
        boolean hasEnded = waiting.until(
                () -> {
                    poller.poll().ifPresent(status -> scrub = status.scrub());
                    return scrub.completed() >= number;
                },
                () -> "scrub: " + poller.outageOr(BackupView.progress(scrub)),
                terminal);
        if (!hasEnded) {
            terminal.result(Json.of("number", number), "the scrub has started");
            return;
        }
        List<String> lines = new ArrayList<>(BackupView.findings(scrub));
        if (scrub.corruption().isEmpty()) {
            lines.add(quick ? "all objects exist with their sizes" : "all objects are intact");
        }
        terminal.result(scrub, lines);
        if (!scrub.corruption().isEmpty()) {
            throw new CommandFailure(
                    ExitCode.FAILED,
                    "the scrub has found missing or corrupt objects that it cannot repair",
                    "again after applying the remedy in each finding");
        }
    }
}
