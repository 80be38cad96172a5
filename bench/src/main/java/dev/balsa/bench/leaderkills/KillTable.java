package dev.balsa.bench.leaderkills;

import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;

/** Summarizes one system's trials as Markdown table rows. */
final class KillTable {
    static final List<String> HEAD = List.of(
            "| | | times | its partitions: p50 | p99 | worst | partitions led by others: p50 | p99 | worst |",
            "|---|---|---|---|---|---|---|---|---|");

    private final String system;
    private final Map<Trial.Kind, List<Trial>> trials = new EnumMap<>(Trial.Kind.class);

    KillTable(String system) {
        this.system = system;
    }

    void add(Trial trial) {
        trials.computeIfAbsent(trial.kind(), kind -> new ArrayList<>()).add(trial);
    }

    List<String> rows() {
        List<String> rows = new ArrayList<>();
        trials.forEach((kind, all) -> rows.add(row(kind.text(), all)));
        List<Trial> kills = Stream.of(Trial.Kind.LEADER, Trial.Kind.LEADER_AND_CONTROLLER)
                .flatMap(kind -> trials.getOrDefault(kind, List.of()).stream())
                .toList();
        if (!kills.isEmpty()) {
            rows.add(row("all kills", kills));
        }
        return rows;
    }

    private String row(String description, List<Trial> all) {
        return "| " + system + " | " + description + " | " + all.size() + " | "
                + percentiles(gaps(all, Trial::ownGapsMs)) + " | " + percentiles(gaps(all, Trial::otherGapsMs)) + " |";
    }

    private static List<Double> gaps(List<Trial> trials, Function<Trial, List<Double>> of) {
        List<Double> gaps = new ArrayList<>();
        trials.forEach(trial -> gaps.addAll(of.apply(trial)));
        Collections.sort(gaps);
        return gaps;
    }

    private static String percentiles(List<Double> sortedMs) {
        if (sortedMs.isEmpty()) {
            return "- | - | -";
        }
        return text(percentile(sortedMs, 50)) + " | " + text(percentile(sortedMs, 99)) + " | "
                + text(sortedMs.getLast());
    }

    /** Uses the nearest-rank method. */
    static double percentile(List<Double> sorted, int percent) {
        int rank = (int) Math.ceil(percent / 100.0 * sorted.size());
        return sorted.get(Math.max(0, rank - 1));
    }

    private static String text(double ms) {
        return ms < 1_000
                ? String.format(Locale.ROOT, "%.0f ms", ms)
                : String.format(Locale.ROOT, "%.2f s", ms / 1_000);
    }
}
