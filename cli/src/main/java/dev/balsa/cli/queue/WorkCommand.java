package dev.balsa.cli.queue;

import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Terminal;
import dev.balsa.cli.Units;
import dev.balsa.client.queue.QueueConsumer;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "work",
        showEndOfOptionsDelimiterInUsageHelp = true,
        description = {
            "Runs a command for each record of a queue, with the value on its standard input.",
            "Exit code 0 accepts the record, and any other releases it. The lock is renewed while the command runs.",
            "The command gets $BALSA_GROUP, $BALSA_TOPIC, $BALSA_PARTITION, $BALSA_OFFSET, $BALSA_TIMESTAMP and $BALSA_DELIVERY_COUNT, and if they are text, $BALSA_KEY and $BALSA_HEADER_NAME."
        },
        footer = {
            "",
            "Examples:",
            "  balsa queue work mailers emails --concurrency 8 -- ./send-email",
            "  balsa queue work savers files --wait 5s -- sh -c 'cat > $BALSA_PARTITION-$BALSA_OFFSET'"
        })
final class WorkCommand implements Callable<Integer> {
    private static final int MAX_CONCURRENCY = 1_000;

    @Mixin
    private Terminal terminal = new Terminal();

    @Mixin
    private ConsumerOptions options = new ConsumerOptions();

    @Parameters(index = "2..*", arity = "1..*", paramLabel = "COMMAND", description = "The program and its arguments.")
    private List<String> command = List.of();

    @Option(
            names = "--concurrency",
            paramLabel = "N",
            description = "How many commands run at once, up to 1,000 (default: 1).")
    private int concurrency = 1;

    @Option(
            names = "--shutdown-timeout",
            paramLabel = "DURATION",
            converter = Units.WholeSeconds.class,
            description =
                    "How long running commands may take after SIGTERM or SIGINT. Then they are ended, which uses up no delivery (default: 10s).")
    private int shutdownSeconds = 10;

    @Override
    public Integer call() throws IOException {
        if (concurrency < 1 || concurrency > MAX_CONCURRENCY) {
            throw new CommandFailure(
                    ExitCode.USAGE, "--concurrency must be 1 to " + MAX_CONCURRENCY, "balsa queue work --help");
        }
        Duration timeout = Duration.ofSeconds(shutdownSeconds);
        var handler = new ProcessHandler(command, options.group(), terminal::progress);
        try (QueueConsumer queue = options.connect(terminal)) {
            long count =
                    new WorkerRun(options, handler).run(queue, concurrency, () -> handler.shutDown(timeout), timeout);
            terminal.progress(count + " records");
            if (handler.failures() > 0) {
                terminal.progress("warning: " + handler.failures() + " of these deliveries have failed. A record that"
                        + " uses up its deliveries is dropped, unless the group has a dead-letter topic; see: balsa"
                        + " queue list");
            }
        }
        return ExitCode.OK;
    }
}
