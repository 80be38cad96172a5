package dev.balsa.cli.mirror;

import dev.balsa.mirror.Findings;
import dev.balsa.mirror.Mirror;
import dev.balsa.mirror.ThreadScheduler;
import java.io.IOException;
import picocli.CommandLine.Command;

@Command(
        name = "verify",
        description =
                "Compares every record, the options and the groups' offsets with the source, which may be in use. Exits with 4 unless all that is selected is equal.",
        footer = {"", "Example:", "  balsa mirror verify --source kafka:9092"})
final class VerifyCommand extends SourceCommand {
    @Override
    int run(ThreadScheduler scheduler) throws IOException {
        Findings findings = withMirror(scheduler, Mirror::verify);
        return show(
                findings,
                "The copy matches the source: " + findings.comparedRecords() + " records are equal.",
                "The copy differs from the source, or was not fully checked; see also `balsa mirror status`.");
    }
}
