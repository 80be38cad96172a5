package dev.balsa.bench.runner;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/** The samples of a run, as Markdown tables with a row per metric and a column per subject, and as JSON. */
public final class Report {
    /** One measured value. The name of the metric ends with its unit. */
    public record Sample(String table, String metric, String subject, int round, double value) {}

    private record Json(List<Sample> samples, List<String> failures) {}

    private final Map<String, Set<String>> subjectsByTable = new LinkedHashMap<>();
    private final List<Sample> samples = new ArrayList<>();
    private final List<String> failures = new ArrayList<>();

    /** Fixes the subject's column, so that the baseline of the ratios does not change if its trials fail. */
    void addSubject(String table, String subject) {
        subjectsByTable.computeIfAbsent(table, _ -> new LinkedHashSet<>()).add(subject);
    }

    /** @throws IllegalArgumentException if the value is not finite, as after dividing by an empty measurement */
    void add(Sample sample) {
        if (!Double.isFinite(sample.value())) {
            throw new IllegalArgumentException("nothing was measured for " + sample.metric());
        }
        samples.add(sample);
    }

    public void addFailure(String description) {
        failures.add(description);
    }

    public boolean hasFailures() {
        return !failures.isEmpty();
    }

    /** Returns the median of each subject that has samples, in the order of the columns. */
    public Map<String, Double> medians(String table, String metric) {
        Map<String, Double> medians = new LinkedHashMap<>();
        for (String subject : subjectsByTable.getOrDefault(table, Set.of())) {
            double[] sorted = sorted(table, metric, subject);
            if (sorted.length > 0) {
                medians.put(subject, median(sorted));
            }
        }
        return medians;
    }

    private double[] sorted(String table, String metric, String subject) {
        return samples.stream()
                .filter(sample -> sample.table().equals(table)
                        && sample.metric().equals(metric)
                        && sample.subject().equals(subject))
                .mapToDouble(Sample::value)
                .sorted()
                .toArray();
    }

    private static double median(double[] sorted) {
        return (sorted[(sorted.length - 1) / 2] + sorted[sorted.length / 2]) / 2;
    }

    /** A cell has the median, the range of the samples, and the ratio of the median to that of the first column. */
    public String markdown() {
        StringBuilder text = new StringBuilder();
        subjectsByTable.forEach((table, subjects) -> {
            List<String> rows = samples.stream()
                    .filter(sample -> sample.table().equals(table))
                    .map(Sample::metric)
                    .distinct()
                    .map(metric -> row(table, metric, List.copyOf(subjects)))
                    .toList();
            if (!rows.isEmpty()) {
                text.append(table.isEmpty() ? "" : "**" + table + "**\n\n");
                text.append("| | " + String.join(" | ", subjects) + " |\n|---|" + "--:|".repeat(subjects.size()));
                text.append("\n" + String.join("\n", rows) + "\n\n");
            }
        });
        failures.forEach(failure -> text.append("Failed: " + failure + "\n"));
        return text.toString();
    }

    private String row(String table, String metric, List<String> subjects) {
        double baseline = medians(table, metric).getOrDefault(subjects.getFirst(), 0.0);
        StringBuilder row = new StringBuilder("| " + metric + " |");
        for (String subject : subjects) {
            double[] sorted = sorted(table, metric, subject);
            row.append(' ').append(sorted.length == 0 ? "-" : format(median(sorted)));
            if (sorted.length > 1) {
                row.append(" (" + format(sorted[0]) + " to " + format(sorted[sorted.length - 1]) + ")");
            }
            if (sorted.length > 0 && baseline > 0 && !subject.equals(subjects.getFirst())) {
                row.append(String.format(Locale.ROOT, ", %.2fx", median(sorted) / baseline));
            }
            row.append(" |");
        }
        return row.toString();
    }

    /** Returns at least three significant digits. */
    public static String format(double value) {
        return Math.abs(value) >= 100 || value == Math.rint(value)
                ? String.format(Locale.ROOT, "%,.0f", value)
                : String.format(Locale.ROOT, "%.3g", value);
    }

    void write(Path file) throws IOException {
        Gson gson = new GsonBuilder().setPrettyPrinting().disableHtmlEscaping().create();
        Files.writeString(file, gson.toJson(new Json(samples, failures)) + "\n");
    }

    static List<Sample> read(Path file) throws IOException {
        return new Gson().fromJson(Files.readString(file), Json.class).samples();
    }
}
