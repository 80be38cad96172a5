package dev.balsa.chaos.command;

import com.google.gson.JsonParser;
import dev.balsa.chaos.check.Anomaly;
import dev.balsa.chaos.check.CheckResult;
import dev.balsa.chaos.check.Finding;
import dev.balsa.chaos.check.HistoryChecker;
import dev.balsa.chaos.check.Verdict;
import dev.balsa.chaos.history.Excerpt;
import dev.balsa.chaos.history.History;
import dev.balsa.chaos.history.HistoryFile;
import dev.balsa.chaos.report.Banner;
import dev.balsa.chaos.report.ReportPage;
import dev.balsa.chaos.report.ResultsJson;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Json;
import dev.balsa.cli.Terminal;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.Locale;
import java.util.Set;

/** Checks a history, writes {@code results.json} and {@code report.html}, and prints a summary. */
final class HistoryReporter {
    /** Name of the history file in a run's output directory. */
    static final String FILE = "history.jsonl";

    static final String RESULTS = "results.json";
    static final String PAGE = "report.html";

    private HistoryReporter() {}

    /** @param directory the output directory, created if missing */
    static CheckResult checkAndReport(Path file, Path directory, Terminal terminal) throws IOException {
        CheckResult checkResult = check(file, directory, terminal);
        Path page = directory.resolve(PAGE);
        terminal.result(
                Json.object(Json.of("report", page), JsonParser.parseString(ResultsJson.of(checkResult))),
                page.toString());
        return checkResult;
    }

    /** Like {@link #checkAndReport}, for a history that is only a part of the command's result. */
    static CheckResult check(Path file, Path directory, Terminal terminal) throws IOException {
        long startNs = System.nanoTime();
        History history = HistoryFile.open(file);
        CheckResult checkResult = HistoryChecker.check(history);
        double seconds = (System.nanoTime() - startNs) / 1e9;
        Files.createDirectories(directory);
        Files.writeString(directory.resolve(RESULTS), ResultsJson.of(checkResult));
        Files.writeString(
                directory.resolve(PAGE),
                ReportPage.of(checkResult, Excerpt.of(history, ReportPage.evidenceLines(checkResult))));
        printSummary(checkResult, seconds, terminal);
        return checkResult;
    }

    static int exitCode(CheckResult checkResult) {
        return checkResult.outcome() == CheckResult.Outcome.PASSED ? ExitCode.OK : ExitCode.FAILED;
    }

    /** Returns the detected anomalies. */
    static Set<Anomaly> found(CheckResult checkResult) {
        Set<Anomaly> found = EnumSet.noneOf(Anomaly.class);
        checkResult.found().forEach(verdict -> found.add(verdict.anomaly()));
        return found;
    }

    private static void printSummary(CheckResult checkResult, double seconds, Terminal terminal) {
        terminal.line(String.format(
                Locale.ROOT,
                "%s: %,d operations, %d faults, %d elections; checked in %.1f s",
                checkResult.outcome(),
                checkResult.statistics().operations(),
                checkResult.statistics().faultCount(),
                checkResult.statistics().elections(),
                seconds));
        for (Banner.Section section : Banner.of(checkResult).sections()) {
            terminal.line(section.headline());
            section.details().forEach(detail -> terminal.line("  " + detail));
        }
        for (Verdict.Found found : checkResult.found()) {
            Finding first = found.examples().getFirst();
            terminal.line("first " + found.anomaly().text() + ": " + first.description() + "; history lines "
                    + first.lines());
        }
    }
}
