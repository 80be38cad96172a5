package dev.balsa.cli.queue;

import dev.balsa.cli.AdminCommand;
import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "redrive",
        description = {
            "Appends the group's dead letters to the partitions that they came from.",
            "Every consumer of those topics sees them as new records. A later redrive does not repeat them."
        },
        footer = {"", "Examples:", "  balsa queue redrive mailers --max-records 1", "  balsa queue redrive mailers"})
final class RedriveCommand extends AdminCommand {
    private static final long REPORT_NANOS = TimeUnit.SECONDS.toNanos(5);

    @Parameters(index = "0", paramLabel = "GROUP", description = "Name of the share group.")
    private String group = "";

    @Option(names = "--max-records", paramLabel = "N", description = "Stop after this many (default: all).")
    private long maxRecords = Long.MAX_VALUE;

    @Option(
            names = "--overwrite",
            description = "Also write to compacted topics, where a dead letter replaces newer values of its key.")
    private boolean overwrite;

    private long reportedNanos = System.nanoTime();

    @Override
    protected void run() throws IOException {
        if (maxRecords < 1) {
            throw new CommandFailure(ExitCode.USAGE, "--max-records must be at least 1", "balsa queue redrive --help");
        }
        var result = admin().queues().redrive(group, maxRecords, overwrite, this::report);
        long others = result.skipped() - result.unverified() - result.fromDeletedTopics();
        terminal.result(
                result,
                summary(result.redriven())
                        + skipped(result.unverified(), "as unverified (written by a client, or mirrored from Kafka)")
                        + skipped(result.fromDeletedTopics(), "whose topic was deleted and created again")
                        + skipped(others, "that are not dead letters of " + group));
    }

    private static String skipped(long count, String cause) {
        return count == 0 ? "" : "; skipped " + count + " " + cause;
    }

    private void report(long count) {
        if (System.nanoTime() - reportedNanos >= REPORT_NANOS) {
            reportedNanos = System.nanoTime();
            terminal.progress(summary(count) + " so far");
        }
    }

    private static String summary(long count) {
        return "sent back " + count + (count == 1 ? " dead letter" : " dead letters");
    }
}
