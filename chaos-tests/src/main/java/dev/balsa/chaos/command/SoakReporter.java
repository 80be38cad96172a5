package dev.balsa.chaos.command;

import com.google.gson.GsonBuilder;
import com.google.gson.JsonObject;
import dev.balsa.chaos.check.CheckResult.Outcome;
import dev.balsa.chaos.plan.FaultKind;
import dev.balsa.chaos.run.RoundResult;
import dev.balsa.chaos.run.Soak;
import dev.balsa.chaos.run.SoakResult;
import dev.balsa.cli.Json;
import dev.balsa.cli.Terminal;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/** Keeps {@code summary.txt} and {@code results.json} of a run with rounds current, and prints its progress. */
record SoakReporter(Path directory, long seed, Terminal terminal) implements Soak.Listener {
    static final String SUMMARY = "summary.txt";

    private static final int VERSION = 1;

    @Override
    public void onResult(SoakResult result) throws IOException {
        List<String> lines = verdict(result);
        lines.add("");
        faults(result).forEach((kind, count) -> lines.add(count + " " + kind));
        lines.add("");
        result.rounds().forEach(round -> lines.add(describe(round)));
        replace(SUMMARY, String.join("\n", lines));
        replace(
                HistoryReporter.RESULTS,
                new GsonBuilder().setPrettyPrinting().create().toJson(json(result)));
        if (!result.rounds().isEmpty()) {
            terminal.line(describe(result.rounds().getLast()));
            terminal.line(totals(result));
        }
    }

    /** Prints the final verdict. */
    void print(SoakResult result) {
        List<String> lines = verdict(result);
        lines.add(directory.resolve(SUMMARY).toString());
        terminal.result(json(result), lines);
    }

    /** A run that is killed meanwhile leaves the previous content. */
    private void replace(String name, String text) throws IOException {
        Path temporary = Files.writeString(directory.resolve(name + ".new"), text + "\n");
        Files.move(temporary, directory.resolve(name), StandardCopyOption.ATOMIC_MOVE);
    }

    private static List<String> verdict(SoakResult result) {
        List<String> lines = new ArrayList<>(List.of(result.outcome() + ": " + totals(result)));
        result.problems().forEach(problem -> lines.add("  " + problem));
        return lines;
    }

    private static String totals(SoakResult result) {
        return String.format(
                Locale.ROOT,
                "%,d of %,d s, %d rounds, %,d operations, %,d faults; %d of %d kinds have had an effect",
                result.elapsedMs() / 1_000,
                result.durationMs() / 1_000,
                result.rounds().size(),
                result.rounds().stream().mapToLong(RoundResult::operations).sum(),
                result.kinds().stream().mapToInt(result::injected).sum(),
                result.kinds().size() - result.untried().size(),
                result.kinds().size());
    }

    private static String describe(RoundResult round) {
        return String.format(
                Locale.ROOT,
                "round %d: %s, %,d earlier records read again; %s",
                round.number(),
                round.outcome(),
                round.rereadRecords(),
                round.resources());
    }

    private static Map<String, Integer> faults(SoakResult result) {
        Map<String, Integer> counts = new TreeMap<>();
        result.kinds().forEach(kind -> counts.put(kind.text(), result.injected(kind)));
        return counts;
    }

    private JsonObject json(SoakResult result) {
        JsonObject json = Json.of("format", "balsa-soak-results", "version", VERSION, "seed", Long.toString(seed));
        json.addProperty("outcome", text(result.outcome()));
        json.add("problems", Json.camelCase(result.problems()));
        json.addProperty("elapsedMs", result.elapsedMs());
        json.add("faultsByKind", Json.camelCase(faults(result)));
        json.add(
                "kindsWithoutEffect",
                Json.camelCase(result.untried().stream().map(FaultKind::text).toList()));
        json.add(
                "rounds",
                Json.camelCase(result.rounds().stream().map(SoakReporter::json).toList()));
        return json;
    }

    private static JsonObject json(RoundResult round) {
        JsonObject json = Json.of("number", round.number(), "outcome", text(round.outcome()));
        json.addProperty("operations", round.operations());
        json.addProperty("rereadRecords", round.rereadRecords());
        json.add("resources", Json.camelCase(round.resources()));
        return json;
    }

    private static String text(Outcome outcome) {
        return outcome.name().toLowerCase(Locale.ROOT);
    }
}
