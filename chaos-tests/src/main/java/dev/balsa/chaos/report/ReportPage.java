package dev.balsa.chaos.report;

import dev.balsa.chaos.check.CheckResult;
import dev.balsa.chaos.check.Finding;
import dev.balsa.chaos.check.RunStatistics;
import dev.balsa.chaos.check.Unavailability;
import gg.jte.ContentType;
import gg.jte.TemplateEngine;
import gg.jte.output.StringOutput;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Renders a run as one self-contained HTML page from the templates in {@code src/main/jte}, and formats values for
 * them.
 */
public final class ReportPage {
    private static final int MAX_OUTAGES = 40;

    private ReportPage() {}

    /** @param evidence the history lines listed by {@link #evidenceLines}, by line number */
    public static String of(CheckResult result, Map<Long, String> evidence) {
        StringOutput page = new StringOutput();
        TemplateEngine.createPrecompiled(ContentType.Html)
                .render(
                        "report.jte",
                        Map.<String, Object>of("result", result, "evidence", evidence, "css", css()),
                        page);
        return page.toString();
    }

    private static String css() {
        try (InputStream in = Objects.requireNonNull(ReportPage.class.getResourceAsStream("report.css"))) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException("Failed to read report.css from the class path", e);
        }
    }

    /** Returns the numbers of the history lines that the page quotes. */
    public static Collection<Long> evidenceLines(CheckResult result) {
        Set<Long> lines = new TreeSet<>();
        result.found().forEach(found -> found.examples().forEach(finding -> lines.addAll(finding.lines())));
        return lines;
    }

    /** Returns the numbered history lines that prove a finding. */
    public static String excerpt(Finding finding, Map<Long, String> evidence) {
        return finding.lines().stream()
                .map(line -> line + "  " + evidence.getOrDefault(line, ""))
                .collect(Collectors.joining("\n"));
    }

    /** Returns the run's totals by caption, in display order. */
    public static Map<String, String> statistics(CheckResult result) {
        RunStatistics totals = result.statistics();
        Map<String, String> shown = new LinkedHashMap<>();
        shown.put("duration", Durations.text(totals.durationNs()));
        shown.put("operations", Durations.count(totals.operations()));
        shown.put("records acknowledged", Durations.count(totals.recordsAcknowledged()));
        shown.put("rejected", Durations.count(totals.recordsRejected()));
        shown.put("outcome unknown", Durations.count(totals.recordsUnknown()));
        shown.put("records read", Durations.count(totals.recordsReturned()));
        shown.put("faults", Durations.count(totals.faultCount()));
        shown.put("elections", Durations.count(totals.elections()));

        List<Unavailability> outages = longestOutages(result);
        shown.put(
                "longest unavailability",
                Durations.text(outages.isEmpty() ? 0 : outages.getFirst().lengthNs()));
        if (totals.transactions().total() > 0) {
            shown.put(
                    "transactions committed",
                    Durations.count(totals.transactions().committed()));
            shown.put(
                    "transactions aborted",
                    Durations.count(totals.transactions().aborted()));
        }
        if (totals.lostWithLeader() > 0) {
            shown.put("acks=1, lost in failover", Durations.count(totals.lostWithLeader()));
        }
        if (totals.copiesWithoutIdempotence() > 0) {
            shown.put("non-idempotent duplicates", Durations.count(totals.copiesWithoutIdempotence()));
        }
        return shown;
    }

    /** Returns the number of faults of each kind, such as {@code 3 kill, 1 pause}. */
    public static String faultCounts(CheckResult result) {
        StringJoiner counts = new StringJoiner(", ").setEmptyValue("none");
        result.statistics().faults().forEach((kind, count) -> counts.add(count + " " + kind));
        return counts.toString();
    }

    /** Returns up to {@value #MAX_OUTAGES} periods of unavailability, longest first. */
    public static List<Unavailability> longestOutages(CheckResult result) {
        return result.unavailability().stream()
                .sorted(Comparator.comparingLong(Unavailability::lengthNs).reversed())
                .limit(MAX_OUTAGES)
                .toList();
    }
}
