package dev.balsa.chaos.command;

import dev.balsa.chaos.nemesis.Nemesis;
import dev.balsa.chaos.plan.FaultKind;
import dev.balsa.chaos.run.Scenario;
import dev.balsa.chaos.workload.LoadKind;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Json;
import dev.balsa.cli.Terminal;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
        name = "list",
        mixinStandardHelpOptions = true,
        description = "Lists the scenarios of balsa chaos run, their faults, and the workloads.")
final class ListCommand implements Callable<Integer> {
    @Mixin
    private Terminal terminal = new Terminal();

    private record Listed(String name, String description, boolean needsRoot, List<String> faults) {}

    @Override
    public Integer call() {
        List<String> lines = new ArrayList<>();
        List<Listed> scenarios = new ArrayList<>();
        for (Scenario scenario : Scenario.values()) {
            Set<FaultKind> kinds = scenario.allKinds(Nemesis.kinds());
            boolean needsRoot = kinds.stream().anyMatch(Nemesis::needsRoot);
            List<String> faults = kinds.stream().map(FaultKind::text).toList();
            scenarios.add(new Listed(scenario.text(), scenario.description(), needsRoot, faults));
            lines.add(scenario.text() + ": " + scenario.description() + (needsRoot ? " (needs root)" : ""));
            lines.add("  " + String.join(", ", faults));
        }
        lines.add("");
        List<Object> loads = new ArrayList<>();
        for (LoadKind load : LoadKind.values()) {
            loads.add(Json.of("name", load.text(), "description", load.description()));
            lines.add("--load " + load.text() + ": " + load.description());
        }
        terminal.result(Json.of("scenarios", scenarios, "loads", loads), lines);
        return ExitCode.OK;
    }
}
