package dev.balsa.cli.cluster;

import dev.balsa.cli.AdminCommand;
import dev.balsa.cli.Json;
import dev.balsa.cli.Table;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.BrokerDescription;
import dev.balsa.client.admin.DataDirectoryDescription;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import picocli.CommandLine.Command;

@Command(
        name = "disks",
        description = "Shows the state, corruption and write statistics of the data directories of all live brokers.",
        footer = {"", "Example:", "  balsa cluster disks"})
final class DisksCommand extends AdminCommand {
    private record Disk(int broker, DataDirectoryDescription directory) {}

    @Override
    protected void run() throws IOException {
        List<Disk> disks = new ArrayList<>();
        BalsaAdmin admin = admin();
        for (BrokerDescription broker : admin.describeCluster().brokers()) {
            if (broker.alive()) {
                admin.listDataDirectories(broker.id())
                        .forEach(directory -> disks.add(new Disk(broker.id(), directory)));
            }
        }
        if (terminal.isJson()) {
            terminal.json(disks.stream()
                    .map(disk -> Json.object(Map.of("broker", disk.broker()), disk.directory()))
                    .toList());
        } else {
            show(disks);
        }
    }

    private void show(List<Disk> disks) {
        Table table = new Table(
                "BROKER",
                "DIRECTORY",
                "STATE",
                "REPLICAS",
                "CORRUPT RANGES",
                "FSYNCS",
                "FSYNC TIME",
                "JOURNAL WRITTEN",
                "JOURNAL USED",
                "CHECKPOINTS",
                "SCRUBBED");
        for (Disk disk : disks) {
            DataDirectoryDescription directory = disk.directory();
            table.row(
                    disk.broker(),
                    directory.path(),
                    directory.state() + (directory.tornWriteCut() ? ", torn write truncated" : ""),
                    directory.replicas(),
                    directory.corruptRanges(),
                    directory.syncs(),
                    String.format(Locale.ROOT, "%.1f ms", directory.syncMicros() / 1e3),
                    mebibytes(directory.journalBytes()),
                    Math.round(100 * directory.journalFill()) + " %",
                    directory.checkpoints(),
                    mebibytes(directory.scrubbedBytes()) + " in " + directory.scrubPasses() + " passes");
        }
        table.lines().forEach(terminal::line);
    }

    private static String mebibytes(long bytes) {
        return String.format(Locale.ROOT, "%.1f MiB", bytes / (double) (1 << 20));
    }
}
