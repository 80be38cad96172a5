package dev.balsa.testkit.verdict;

import java.util.List;
import java.util.stream.Collectors;

/**
 * The outcome of a test.
 *
 * @param report the findings as text, for an assertion error
 * @param recordsChecked the number of records in the logs that were examined
 */
public record Verdict(boolean passed, List<Finding> findings, String report, long recordsChecked) {
    static Verdict of(List<Finding> findings, long recordsChecked) {
        String report = findings.stream().map(Finding::report).collect(Collectors.joining("\n"));
        return new Verdict(findings.isEmpty(), findings, report, recordsChecked);
    }
}
