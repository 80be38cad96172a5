package dev.balsa.cli.backup;

import dev.balsa.cli.AdminCommand;
import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Json;
import dev.balsa.cli.Units;
import dev.balsa.client.admin.BackupStatus;
import dev.balsa.client.admin.ConfigAdmin;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "schedule",
        description = {
            "Shows or changes how often the cluster takes a backup, and how many of these it keeps.",
            "Sets the options backup.interval.ms and backup.keep for all brokers."
        },
        footer = {"", "Examples:", "  balsa backup schedule --every 6h --keep 28", "  balsa backup schedule --off"})
final class ScheduleCommand extends AdminCommand {

    @Option(
            names = "--every",
            paramLabel = "DURATION",
            converter = Units.WholeSeconds.class,
            description = "Time between backups.")
    private @Nullable Integer intervalSeconds;

    @Option(
            names = "--keep",
            paramLabel = "COUNT",
            description = "Scheduled backups to keep; older ones are deleted. Manual backups stay.")
    private @Nullable Integer keep;

    @Option(names = "--off", description = "Take no more scheduled backups.")
    private boolean off;

    @Override
    protected void run() throws IOException {
        Map<String, String> changes = changes();
        BackupStatus status = admin().backups().status();
        if (intervalSeconds != null && status.storeUrl().isEmpty()) {
            throw new CommandFailure(
                    ExitCode.FAILED,
                    "the cluster has no object store",
                    "again after setting object.store.url on every node");
        }
        if (!changes.isEmpty()) {
            admin().configs().alter(ConfigAdmin.Scope.BROKER, "", changes, List.of());
            status = admin().backups().status();
        }
        terminal.result(
                Json.of("interval_ms", status.intervalMs(), "keep", status.keep()), BackupView.schedule(status));
    }

    private Map<String, String> changes() {
        if (off && intervalSeconds != null) {
            throw new CommandFailure(ExitCode.USAGE, "--every and --off exclude each other", "one of them");
        }
        Map<String, String> changes = new TreeMap<>();
        if (off || intervalSeconds != null) {
            changes.put("backup.interval.ms", Long.toString(intervalSeconds == null ? 0 : intervalSeconds * 1_000L));
        }
        if (keep != null) {
            changes.put("backup.keep", keep.toString());
        }
        return changes;
    }
}
