package dev.balsa.bench.density;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** Collects one column of measurements per subject, and prints each to standard error as it arrives. */
final class Report {
    private final List<String> subjects = new ArrayList<>();
    private final Map<String, Map<Integer, Double>> rows = new LinkedHashMap<>();

    void begin(String subject) {
        subjects.add(subject);
    }

    void add(String measurement, double value) {
        rows.computeIfAbsent(measurement, _ -> new HashMap<>()).put(subjects.size() - 1, value);
        System.err.println(subjects.getLast() + ": " + measurement + ": " + format(value));
    }

    /** A Markdown table, with ratios to the first subject. */
    String table() {
        StringBuilder text = new StringBuilder("| | " + String.join(" | ", subjects) + " |\n|---|");
        text.append("--:|".repeat(subjects.size())).append('\n');
        rows.forEach((measurement, values) -> {
            text.append("| ").append(measurement).append(" |");
            double first = values.getOrDefault(0, 0.0);
            for (int column = 0; column < subjects.size(); column++) {
                Double value = values.get(column);
                text.append(value == null ? "" : " " + format(value));
                if (value != null && column > 0 && first > 0) {
                    text.append(String.format(Locale.ROOT, " (%.2fx)", value / first));
                }
                text.append(" |");
            }
            text.append('\n');
        });
        return text.toString();
    }

    private static String format(double value) {
        return String.format(Locale.ROOT, value >= 100 || value == Math.rint(value) ? "%,.0f" : "%.1f", value);
    }
}
