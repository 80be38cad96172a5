package dev.balsa.bench.compare;

import dev.balsa.bench.runner.Report;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Locale;
import java.util.Map;

/** Publishes a comparison in the documentation: its tables, and a bar chart for each workload. */
final class ResultsPage {
    private static final int WIDTH = 760;
    private static final int LABEL_WIDTH = 250;
    private static final int VALUE_WIDTH = 110;
    private static final int ROW_HEIGHT = 30;
    private static final int TOP = 46;

    private ResultsPage() {}

    /** Results with slowed fsyncs have a section of their own, and no charts. */
    static void rewrite(Path docs, String profile, Report report) throws IOException {
        String slowSync = System.getenv("SLOW_SYNC_US");
        String title = "Profile `" + profile + "`"
                + (slowSync == null ? "." : ", with " + slowSync + " us added to every fsync.");
        replace(
                docs.resolve("reference/benchmark-results.md"),
                slowSync == null ? "measured" : "slow sync",
                title + "\n\n" + report.markdown());
        for (Load load : Load.values()) {
            String metric = load.isPaced() ? ClientRun.ACK_P99 : ClientRun.RECORDS_PER_SECOND;
            Map<String, Double> bars = report.medians(load.label, metric);
            if (slowSync == null && bars.size() > 1) {
                String name = load.name().toLowerCase(Locale.ROOT).replace('_', '-');
                Files.writeString(
                        docs.resolve("images/benchmarks-" + name + ".svg"), chart(load.label + ": " + metric, bars));
            }
        }
    }

    private static void replace(Path page, String mark, String content) throws IOException {
        String begin = "<!-- " + mark + ": begin -->";
        String end = "<!-- " + mark + ": end -->";
        String text = Files.readString(page);
        int from = text.indexOf(begin);
        int to = text.indexOf(end);
        if (from < 0 || to < from) {
            throw new IOException(page + " has no marks " + begin + " and " + end);
        }
        Files.writeString(page, text.substring(0, from) + begin + "\n\n" + content + text.substring(to));
    }

    /** The labels are constants without XML markup. The white background keeps them readable on dark pages. */
    private static String chart(String title, Map<String, Double> values) {
        double largest = Collections.max(values.values());
        StringBuilder bars = new StringBuilder();
        int y = TOP;
        for (var bar : values.entrySet()) {
            long length = Math.max(1, Math.round((WIDTH - LABEL_WIDTH - VALUE_WIDTH) * bar.getValue() / largest));
            String color = bar.getKey().equals(Contender.BALSA.label) ? "#0b7285" : "#adb5bd";
            bars.append(String.format(
                    Locale.ROOT, """
            <g transform="translate(%1$d %2$d)" fill="#1f2933">
            <text x="-10" y="15" text-anchor="end">%3$s</text>
            <rect width="%4$d" height="20" fill="%5$s"/>
            <text x="%4$d" dx="8" y="15">%6$s</text>
            </g>
            """, LABEL_WIDTH, y, bar.getKey(), length, color, Report.format(bar.getValue())));
            y += ROW_HEIGHT;
        }
        return String.format(Locale.ROOT, """
            <svg xmlns="http://www.w3.org/2000/svg" width="%1$d" height="%2$d" viewBox="0 0 %1$d %2$d" role="img" \
            font-family="sans-serif" font-size="14">
            <title>%3$s</title>
            <rect width="100%%" height="100%%" fill="#ffffff"/>
            <text x="12" y="26" font-size="16" fill="#1f2933">%3$s</text>
            %4$s</svg>
            """, WIDTH, y + 14, title, bars);
    }
}
