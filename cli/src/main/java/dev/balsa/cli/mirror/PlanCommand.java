package dev.balsa.cli.mirror;

import dev.balsa.mirror.Mirror;
import dev.balsa.mirror.Tally;
import dev.balsa.mirror.ThreadScheduler;
import java.io.IOException;
import picocli.CommandLine.Command;

@Command(
        name = "plan",
        description =
                "Shows what a mirror would create, and what would not carry over. Changes nothing. Exits with 4 unless all that is selected can be copied.",
        footer = {"", "Example:", "  balsa mirror plan --source kafka:9092 --topics 'orders.*' --acls"})
final class PlanCommand extends SourceCommand {
    @Override
    String line(Tally tally) {
        return line(tally, "can be copied", "cannot");
    }

    @Override
    int run(ThreadScheduler scheduler) throws IOException {
        return show(
                withMirror(scheduler, Mirror::plan),
                "Nothing was changed. Start copying with `balsa mirror run`.",
                "Nothing was changed. Correct the problems before `balsa mirror run`.");
    }
}
