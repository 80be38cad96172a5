package dev.balsa.cli.group;

import dev.balsa.cli.AdminCommand;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "describe",
        description = "Shows the members of a group and their assigned partitions.",
        footer = {"", "Examples:", "  balsa group describe billing", "  balsa group describe billing --history"})
final class DescribeCommand extends AdminCommand {
    @Parameters(paramLabel = "GROUP", description = "Name of the group.")
    private String group = "";

    @Option(names = "--history", description = "Also show the last rebalances and their causes, newest first.")
    private boolean history;

    @Override
    protected void run() throws IOException {
        GroupView.show(admin().groups().describe(group, history), history, terminal);
    }
}
