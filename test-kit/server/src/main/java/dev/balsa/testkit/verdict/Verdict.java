package dev.balsa.testkit.verdict;

import dev.balsa.testkit.json.Arguments;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The outcome of a test.
 *
 * @param allowed the findings of the kinds that the test tolerates, which are not among {@code findings}
 * @param repeats the number of times that a record was processed again
 * @param report the findings as text, for an assertion error
 * @param recordsChecked the number of records in the logs that were examined
 */
public record Verdict(
        boolean passed,
        List<Finding> findings,
        List<Finding> allowed,
        int repeats,
        String report,
        long recordsChecked) {
    static Verdict of(List<Finding> all, Set<Finding.Kind> tolerated, int repeats, long recordsChecked) {
        Set<String> names = tolerated.stream().map(Arguments::nameOf).collect(Collectors.toSet());
        List<Finding> findings =
                all.stream().filter(finding -> !names.contains(finding.kind())).toList();
        List<Finding> allowed =
                all.stream().filter(finding -> names.contains(finding.kind())).toList();
        String report = findings.stream().map(Finding::report).collect(Collectors.joining("\n"));
        return new Verdict(findings.isEmpty(), findings, allowed, repeats, report, recordsChecked);
    }
}
