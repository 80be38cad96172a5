package dev.balsa.chaos.report;

import dev.balsa.chaos.check.CheckResult;
import dev.balsa.chaos.check.Verdict;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * The summary of a run, shown at the top of the report and in the terminal.
 *
 * @param style CSS class: {@code passed}, {@code failed} (a safety violation), {@code liveness} or {@code void}
 */
public record Banner(String style, List<Section> sections) {
    /** A headline with the properties or reasons that it refers to. */
    public record Section(String headline, List<String> details) {}

    /** Lists safety violations first, then liveness violations, then the reasons why the run is incomplete. */
    public static Banner of(CheckResult result) {
        List<String> safety = new ArrayList<>();
        List<String> liveness = new ArrayList<>();
        for (Verdict.Found found : result.found()) {
            (found.anomaly().violatesSafety() ? safety : liveness)
                    .add(found.anomaly().text() + " (" + Durations.count(found.count()) + " found). Violated property: "
                            + found.anomaly().property());
        }
        List<Section> sections = Stream.of(
                        new Section("Safety violation: the cluster lost data or returned an incorrect result.", safety),
                        new Section(
                                "Liveness violation: the cluster was slow or a broker stopped."
                                        + (safety.isEmpty() ? " No safety violation was found." : ""),
                                liveness),
                        new Section(
                                "Incomplete run: it may have missed violations, so it counts as failed.",
                                result.voidReasons()))
                .filter(section -> !section.details().isEmpty())
                .toList();
        List<String> allowed = result.reportedLosses() == 0
                ? List.of()
                : List.of(
                        Durations.count(result.reportedLosses())
                                + " acknowledged records were lost in a rollback without a witness. Cluster health reported the divergence.");
        return switch (result.outcome()) {
            case PASSED ->
                new Banner("passed", List.of(new Section("No safety or liveness property was violated.", allowed)));
            case FAILED -> new Banner(safety.isEmpty() ? "liveness" : "failed", sections);
            case VOID -> new Banner("void", sections);
        };
    }
}
