package dev.balsa.cli.queue;

import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.Connection;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Terminal;
import dev.balsa.cli.Units;
import dev.balsa.client.admin.QueueAdmin;
import dev.balsa.client.queue.QueueConsumer;
import dev.balsa.client.queue.QueueConsumerConfig;
import java.io.IOException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The arguments of the commands that consume a queue. */
final class ConsumerOptions {
    @Mixin
    private Connection connection = new Connection();

    @Parameters(index = "0", paramLabel = "GROUP", description = "Name of the share group.")
    private String group = "";

    @Parameters(index = "1", paramLabel = "TOPIC", description = "Name of the topic.")
    private String topic = "";

    @Option(
            names = "--from",
            paramLabel = "earliest|latest",
            description =
                    "The first record, if this command creates the queue (default: the group option share.auto.offset.reset, which is latest).")
    private QueueAdmin.Start from = QueueAdmin.Start.DEFAULT;

    @Option(
            names = {"-n", "--max-records"},
            paramLabel = "N",
            description = "Stop after N deliveries.")
    private long maxRecords = Long.MAX_VALUE;

    @Option(
            names = "--wait",
            paramLabel = "DURATION",
            converter = Units.WholeSeconds.class,
            description = "Stop once no record has been available for this long (default: never).")
    private @Nullable Integer waitSeconds;

    String group() {
        return group;
    }

    long maxRecords() {
        return maxRecords;
    }

    Duration maxIdle() {
        return waitSeconds == null ? ChronoUnit.FOREVER.getDuration() : Duration.ofSeconds(waitSeconds);
    }

    QueueConsumer connect(Terminal terminal) throws IOException {
        if (maxRecords < 1) {
            throw new CommandFailure(ExitCode.USAGE, "--max-records must be at least 1", "omit it for no limit");
        }
        Map<String, String> options = connection.connect(terminal);
        options.put(QueueConsumerConfig.GROUP_ID_CONFIG, group);
        if (from != QueueAdmin.Start.DEFAULT) {
            options.put(
                    QueueConsumerConfig.AUTO_OFFSET_RESET_CONFIG, from.name().toLowerCase(Locale.ROOT));
        }
        return new QueueConsumer(options, topic);
    }
}
