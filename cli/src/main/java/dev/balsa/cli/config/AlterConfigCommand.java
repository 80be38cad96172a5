package dev.balsa.cli.config;

import dev.balsa.cli.AdminCommand;
import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Json;
import dev.balsa.cli.Units;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "alter",
        description = "Changes options for all brokers, or for one topic, group or broker.",
        footer = {
            "",
            "Examples:",
            "  balsa config alter --set log.retention.ms=1d",
            "  balsa config alter --group billing --reset consumer.session.timeout.ms"
        })
final class AlterConfigCommand extends AdminCommand {
    @ArgGroup
    private ConfigTarget target = new ConfigTarget();

    @Option(names = "--set", paramLabel = "KEY=VALUE", description = "Sets an option; may be repeated.")
    private Map<String, String> set = new LinkedHashMap<>();

    @Option(names = "--reset", paramLabel = "KEY", description = "Resets an option to its default; may be repeated.")
    private List<String> reset = new ArrayList<>();

    @Override
    protected void run() throws IOException {
        if (set.isEmpty() && reset.isEmpty()) {
            throw new CommandFailure(ExitCode.USAGE, "no change is given", "--set or --reset");
        }
        Map<String, String> values = Units.expand(set);
        admin().configs().alter(target.scope(), target.name(), values, reset);
        List<String> lines = new ArrayList<>();
        values.forEach((name, value) -> lines.add("set " + name + "=" + value));
        reset.forEach(name -> lines.add("reset " + name));
        terminal.result(Json.of("set", values, "reset", reset), lines);
    }
}
