package dev.balsa.cli.mirror;

import dev.balsa.mirror.Mirror;
import dev.balsa.mirror.ThreadScheduler;
import java.io.IOException;
import picocli.CommandLine.Command;

@Command(
        name = "plan",
        description =
                "Shows what a mirror would create, and what would not carry over. Changes nothing. Exits with 4 if something would be rejected.",
        footer = {"", "Example:", "  balsa mirror plan --source kafka:9092 --topics 'orders.*' --acls"})
final class PlanCommand extends SourceCommand {
    @Override
    int run(ThreadScheduler scheduler) throws IOException {
        return show(
                withMirror(scheduler, Mirror::plan),
                "Nothing was changed. Start copying with `balsa mirror run`.",
                "Nothing was changed. Correct the problems before `balsa mirror run`.");
    }
}
