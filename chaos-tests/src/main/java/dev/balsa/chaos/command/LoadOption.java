package dev.balsa.chaos.command;

import dev.balsa.chaos.workload.LoadKind;
import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import picocli.CommandLine.Option;

/** The {@code --load} option, which selects the workloads. */
final class LoadOption {
    @Option(
            names = "--load",
            paramLabel = "NAME,...",
            split = ",",
            description =
                    "Workloads to run, see balsa chaos list (default: all but membership, compaction, idle, kafka, appends, tiering, backups, queues, bulk and mirror). The name default stands for those.")
    private List<String> names = new ArrayList<>();

    /** @throws CommandFailure if a workload name is unknown */
    Set<LoadKind> kinds() {
        if (names.isEmpty()) {
            return LoadKind.all();
        }
        Set<LoadKind> kinds = EnumSet.noneOf(LoadKind.class);
        for (String name : names) {
            if (name.strip().equals("default")) {
                kinds.addAll(LoadKind.all());
                continue;
            }
            kinds.add(LoadKind.ofText(name.strip())
                    .orElseThrow(() -> new CommandFailure(
                            ExitCode.USAGE,
                            "there is no load " + name,
                            "one or more of " + text(EnumSet.allOf(LoadKind.class)) + ", separated by commas")));
        }
        return kinds;
    }

    /** Returns the selection as an option value. */
    String text() {
        return text(kinds());
    }

    private static String text(Set<LoadKind> kinds) {
        return kinds.stream().map(LoadKind::text).collect(Collectors.joining(","));
    }
}
