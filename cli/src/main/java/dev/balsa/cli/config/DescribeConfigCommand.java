package dev.balsa.cli.config;

import dev.balsa.cli.AdminCommand;
import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Json;
import dev.balsa.cli.Table;
import dev.balsa.cli.Units;
import dev.balsa.client.admin.OptionDescription;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "describe",
        description = "Shows the options that are set for all brokers, or for one topic, group or broker.",
        footer = {"", "Examples:", "  balsa config describe", "  balsa config describe --broker 1 --all"})
final class DescribeConfigCommand extends AdminCommand {
    @ArgGroup
    private ConfigTarget target = new ConfigTarget();

    @Option(names = "--all", description = "Also shows the defaults of a topic, a group or one broker.")
    private boolean all;

    @Override
    protected void run() throws IOException {
        if (all && target.name().isEmpty()) {
            throw new CommandFailure(
                    ExitCode.USAGE, "--all needs the owner of the options", "--topic, --group or --broker");
        }
        List<OptionDescription> options = admin().configs().describe(target.scope(), target.name()).stream()
                .filter(option -> all || !option.source().equals("DEFAULT"))
                .toList();
        if (terminal.isJson()) {
            terminal.json(Json.camelCase(options));
        } else {
            Table table = new Table("OPTION", "SOURCE", "READ-ONLY", "VALUE");
            options.forEach(option -> table.row(
                    option.name(),
                    option.source().toLowerCase(Locale.ROOT),
                    option.readOnly() ? "yes" : "no",
                    option.value() + Units.comment(option.name(), option.value())));
            table.lines().forEach(terminal::line);
        }
    }
}
