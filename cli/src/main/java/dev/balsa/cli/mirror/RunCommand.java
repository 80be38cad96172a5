package dev.balsa.cli.mirror;

import dev.balsa.cli.ExitCode;
import dev.balsa.mirror.ThreadScheduler;
import java.io.IOException;
import java.util.Map;
import picocli.CommandLine.Command;

@Command(
        name = "run",
        description =
                "Keeps read-only copies of the source's topics, with their options and their groups' offsets. It can be stopped at any time, and continues at the copy's end.",
        footer = {"", "Example:", "  balsa mirror run --source kafka:9092 --rate-limit 50MiB"})
final class RunCommand extends SourceCommand {
    /** A mirror also waits out an outage of the copy at its start. */
    @Override
    Map<String, String> copyOptions() throws IOException {
        return connection.options();
    }

    @Override
    int run(ThreadScheduler scheduler) throws IOException {
        return withMirror(scheduler, mirror -> {
            mirror.run();
            return ExitCode.FAILED;
        });
    }
}
