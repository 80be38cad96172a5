package dev.balsa.testkit.report;

import dev.balsa.cli.Table;
import dev.balsa.testkit.run.Trial;
import dev.balsa.testkit.verdict.Finding;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;

/**
 * The results of a campaign, from which every form of the report is made.
 *
 * @param trials the run without faults, and then the faults
 */
public record Summary(long seed, List<Trial> trials) {
    private static final int OUTPUT_LINES = 8;
    private static final int OUTPUT_CHARS = 240;

    /**
     * One defect, and the runs that have shown it.
     *
     * @param findings that of the first run, or none if the program has failed in another way
     */
    public record Problem(List<Finding> findings, boolean isAllowed, List<Trial> trials) {}

    /** Without a single fault that the program has met, the campaign has shown nothing. */
    public boolean passed() {
        return trials.stream().noneMatch(Trial::isFailed) && count(Trial.Result.SURVIVED) > 0;
    }

    private long count(Trial.Result result) {
        return trials.stream().skip(1).filter(trial -> trial.result() == result).count();
    }

    public String conclusion() {
        if (trials.getFirst().isFailed()) {
            return "The program must pass without faults first.";
        }
        long survived = count(Trial.Result.SURVIVED);
        long met = survived + count(Trial.Result.FAILED);
        long missed = count(Trial.Result.NOT_EXERCISED);
        return (met == 0 ? "No fault has reached the program" : "Survived " + survived + " of " + met + " faults")
                + (missed == 0 || met == 0
                        ? "."
                        : "; " + missed + " more " + (missed == 1 ? "was" : "were") + " not exercised.");
    }

    /** The trials that were run. */
    public List<Trial> shown() {
        return trials.stream()
                .filter(trial -> trial.result() != Trial.Result.SKIPPED)
                .toList();
    }

    /** The skipped faults by reason. */
    public Map<String, List<String>> skipped() {
        return trials.stream()
                .filter(trial -> trial.result() == Trial.Result.SKIPPED)
                .collect(Collectors.groupingBy(
                        Trial::detail, LinkedHashMap::new, Collectors.mapping(Trial::fault, Collectors.toList())));
    }

    /** Merges equal findings of different runs. Allowed ones come last. */
    public List<Problem> problems() {
        Map<List<Object>, Problem> problems = new LinkedHashMap<>();
        for (Trial trial : trials) {
            trial.findings().forEach(finding -> add(problems, finding, false, trial));
            trial.allowed().forEach(finding -> add(problems, finding, true, trial));
            if (trial.isFailed() && trial.findings().isEmpty()) {
                problems.computeIfAbsent(List.of(trial.detail()), _ -> new Problem(List.of(), false, new ArrayList<>()))
                        .trials()
                        .add(trial);
            }
        }
        return problems.values().stream()
                .sorted(Comparator.comparing(Problem::isAllowed))
                .toList();
    }

    private static void add(Map<List<Object>, Problem> problems, Finding finding, boolean isAllowed, Trial trial) {
        List<Trial> runs = problems.computeIfAbsent(
                        List.of(finding.kind(), finding.topic(), finding.remedy(), isAllowed),
                        _ -> new Problem(List.of(finding), isAllowed, new ArrayList<>()))
                .trials();
        if (!runs.contains(trial)) {
            runs.add(trial);
        }
    }

    public static String time(Trial trial) {
        return String.format(Locale.ROOT, "%.1f s", trial.durationMs() / 1000.0);
    }

    public static String repeats(Trial trial) {
        return Objects.toString(trial.repeats(), "-");
    }

    /** Returns the report for a terminal. */
    public List<String> lines(Path directory) {
        Table table = new Table("FAULT", "AT", "CLIENT", "RESULT", "TIME", "REPEATS", "DETAIL");
        shown().forEach(trial -> table.row(
                trial.fault(),
                trial.at(),
                trial.client(),
                trial.result().label(),
                time(trial),
                repeats(trial),
                trial.detail()));
        List<String> lines = new ArrayList<>(
                table.lines().stream().map(String::stripTrailing).toList());
        if (!skipped().isEmpty()) {
            lines.add("Skipped: "
                    + skipped().entrySet().stream()
                            .map(each -> (each.getValue().size() == 1
                                            ? each.getValue().getFirst()
                                            : each.getValue().size() + " faults")
                                    + " (" + each.getKey() + ")")
                            .collect(Collectors.joining(", ")));
        }
        problems().forEach(problem -> describe(problem, directory, lines));
        lines.add("");
        if (shown().stream()
                .anyMatch(trial -> !trial.isFailed() && !repeats(trial).matches("[-0]"))) {
            lines.add(
                    "Some records were processed again, as at-least-once delivery permits. --exactly-once fails such runs.");
        }
        lines.add(conclusion() + " To repeat this plan: --seed " + seed);
        lines.add("Report: " + directory.resolve(ReportFiles.INDEX));
        return lines;
    }

    private static void describe(Problem problem, Path directory, List<String> lines) {
        Trial first = problem.trials().getFirst();
        lines.add("");
        if (problem.findings().isEmpty()) {
            lines.add(first.detail());
        }
        problem.findings()
                .forEach(finding -> ((problem.isAllowed() ? "(allowed) " : "") + finding.report())
                        .lines()
                        .forEach(lines::add));
        lines.add("  runs:   " + problem.trials().stream().map(Trial::name).collect(Collectors.joining(", ")));
        if (problem.isAllowed()) {
            return;
        }
        List<String> output = first.output().lines().toList();
        for (int i = Math.max(0, output.size() - OUTPUT_LINES), start = i; i < output.size(); i++) {
            String line = output.get(i);
            lines.add((i == start ? "  output: " : "          ")
                    + (line.length() > OUTPUT_CHARS ? line.substring(0, OUTPUT_CHARS) + "..." : line));
        }
        lines.add("  see:    " + directory.resolve(first.name() + ".html"));
        lines.add("  repeat: " + first.command());
    }
}
