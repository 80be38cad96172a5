package dev.balsa.cli.topic;

import dev.balsa.cli.AdminCommand;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "add-partitions",
        description = "Increases the number of partitions. This is irreversible and may map keys to different "
                + "partitions.",
        footer = {"", "Example:", "  balsa topic add-partitions logs --partitions 12"})
final class AddPartitionsCommand extends AdminCommand {
    @Parameters(paramLabel = "TOPIC", description = "Name of the topic.")
    private String topic = "";

    @Option(
            names = {"-p", "--partitions"},
            required = true,
            paramLabel = "N",
            description = "The new number of partitions.")
    private int partitions;

    @Override
    protected void run() throws IOException {
        TopicView.showSize("extended", admin().addPartitions(topic, partitions), terminal);
    }
}
