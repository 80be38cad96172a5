package dev.balsa.bench.compare;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.OptionalDouble;
import java.util.function.ToDoubleFunction;

/** Renders the results as Markdown tables and SVG plots. */
final class MarkdownReport {
    private final ComparisonResults results;
    private final String title;

    MarkdownReport(ComparisonResults results, String title) {
        this.results = results;
        this.title = title;
    }

    /** Returns the measurements, followed by the project's performance targets. */
    List<String> linesWithTargets(List<Ratio> targets) {
        List<String> lines = lines();
        lines.add("");
        lines.add("| ratio | measured | target | stretch goal | met |");
        lines.add("|---|---|---|---|---|");
        targets.forEach(ratio -> lines.add(ratio.row()));
        return lines;
    }

    private List<String> lines() {
        List<String> lines = new ArrayList<>();
        lines.add(String.format(
                Locale.ROOT,
                "%s. Machine: %d cores, load average %.1f, 4 KiB fsync %.2f ms, gRPC round trip %.2f ms, memory copy %.1f GB/s,"
                        + " CRC32C %.1f GB/s, synced writes %.0f MB/s.",
                title,
                Runtime.getRuntime().availableProcessors(),
                results.load().orElse(0),
                results.probe(Probes::syncMs).orElse(0),
                results.probe(Probes::echoMs).orElse(0),
                results.probe(Probes::copyGbPerSecond).orElse(0),
                results.probe(Probes::checksumGbPerSecond).orElse(0),
                results.probe(Probes::diskMbPerSecond).orElse(0)));
        for (Scenario scenario : Scenario.values()) {
            if (scenario.contenders().stream()
                    .allMatch(contender -> results.runs(scenario, contender).isEmpty())) {
                continue;
            }
            lines.add("");
            lines.add("**" + scenario.label() + "**");
            lines.add("");
            if (scenario.isTransactional()) {
                lines.add(
                        "| System | Transactions/s | Commit p50 (ms) | Commit p99 (ms) | Commit to visibility p50 (ms) | Commit to visibility p99 (ms) | Steal (%) |");
                lines.add("|---|--:|--:|--:|--:|--:|--:|");
                scenario.contenders().forEach(contender -> lines.add(transactionRow(scenario, contender)));
                continue;
            }
            lines.add(
                    "| System | Records/s | MB/s | Ack p50 (ms) | Ack p99 (ms) | End-to-end p50 (ms) | Broker CPU (s/GB) | Client CPU (s/GB) | Disk writes (MB/s) | Steal (%) |");
            lines.add("|---|--:|--:|--:|--:|--:|--:|--:|--:|--:|");
            scenario.contenders().forEach(contender -> lines.add(row(scenario, contender)));
        }
        return lines;
    }

    private String row(Scenario scenario, Contender contender) {
        return "| " + contender.label() + " | "
                + String.join(
                        " | ",
                        text(scenario, contender, RunResult::recordsPerSecond, "%,.0f"),
                        text(scenario, contender, RunResult::megabytesPerSecond, "%.1f"),
                        text(scenario, contender, RunResult::ackP50, "%.2f"),
                        text(scenario, contender, RunResult::ackP99, "%.2f"),
                        text(scenario, contender, RunResult::endToEndP50, "%.2f"),
                        text(scenario, contender, RunResult::brokerCpuPerGb, "%.1f"),
                        text(scenario, contender, RunResult::clientCpuPerGb, "%.1f"),
                        text(scenario, contender, RunResult::writtenMegabytesPerSecond, "%.0f"),
                        text(scenario, contender, RunResult::stolenPercent, "%.1f"))
                + " |";
    }

    private String transactionRow(Scenario scenario, Contender contender) {
        return "| " + contender.label() + " | "
                + String.join(
                        " | ",
                        text(scenario, contender, RunResult::transactionsPerSecond, "%,.0f"),
                        text(scenario, contender, RunResult::ackP50, "%.2f"),
                        text(scenario, contender, RunResult::ackP99, "%.2f"),
                        text(scenario, contender, RunResult::endToEndP50, "%.2f"),
                        text(scenario, contender, RunResult::endToEndP99, "%.2f"),
                        text(scenario, contender, RunResult::stolenPercent, "%.1f"))
                + " |";
    }

    private String text(Scenario scenario, Contender contender, ToDoubleFunction<RunResult> metric, String format) {
        OptionalDouble value = results.median(scenario, contender, metric);
        return value.isEmpty() || value.getAsDouble() == 0
                ? "-"
                : String.format(Locale.ROOT, format, value.getAsDouble());
    }

    /** Replaces the text between the named begin and end markers of a document. */
    void writeInto(Path document, String mark) throws IOException {
        String begin = "<!-- " + mark + ": begin -->";
        String end = "<!-- " + mark + ": end -->";
        String text = Files.readString(document);
        int from = text.indexOf(begin);
        int to = text.indexOf(end);
        if (from < 0 || to < from) {
            throw new IOException(document + " has no marks " + begin + " and " + end);
        }
        Files.writeString(
                document,
                text.substring(0, from + begin.length()) + "\n\n" + String.join("\n", lines()) + "\n\n"
                        + text.substring(to));
    }

    /** Writes a throughput or latency plot for each scenario with several contenders. */
    void writePlots(Path directory) throws IOException {
        for (Scenario scenario : Scenario.values()) {
            ToDoubleFunction<RunResult> metric = scenario.isPaced() ? RunResult::ackP99 : RunResult::recordsPerSecond;
            List<BarChart.Bar> bars = new ArrayList<>();
            for (Contender contender : scenario.contenders()) {
                results.median(scenario, contender, metric)
                        .ifPresent(value -> bars.add(new BarChart.Bar(contender.label(), value)));
            }
            if (bars.size() > 1) {
                String description = scenario.isPaced() ? "p99 ack latency, ms" : "records/s";
                Path file = directory.resolve(
                        "benchmarks-" + scenario.name().toLowerCase(Locale.ROOT).replace('_', '-') + ".svg");
                Files.writeString(
                        file,
                        BarChart.svg(
                                scenario.label() + ": " + description, bars, scenario.isPaced() ? "%.1f" : "%,.0f"));
            }
        }
    }
}
