package dev.balsa.chaos.command;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.nemesis.Nemesis;
import dev.balsa.chaos.run.Scenario;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

class ChaosCommandTest {
    private final StringWriter out = new StringWriter();

    @TempDir
    Path directory;

    @Test
    void aSampleIsReportedAsPassed() {
        Path file = directory.resolve("sample.jsonl");
        assertEquals(0, run("chaos", "sample", file.toString(), "--operations", "5000"), out::toString);
        assertEquals(0, run("chaos", "report", file.toString(), "--output", directory + "/a/b"), out::toString);
        assertTrue(Files.exists(directory.resolve("a/b/report.html")));
        assertTrue(Files.exists(directory.resolve("a/b/results.json")));
        assertTrue(out.toString().contains("PASSED: "), out::toString);
    }

    @Test
    void reportAcceptsRunDirectory() {
        assertEquals(
                0, run("chaos", "sample", directory.resolve("history.jsonl").toString(), "--operations", "5000"));
        assertEquals(0, run("chaos", "report", directory.toString()), out::toString);
        assertTrue(Files.exists(directory.resolve("report.html")));
    }

    @Test
    void violationIsPrintedAndFails() {
        assertEquals(
                1, run("chaos", "report", "src/test/resources/report/history.jsonl", "--output", directory.toString()));
        assertTrue(out.toString().contains("lost-write (1 found)"), out::toString);
    }

    @Test
    void inconclusiveRunFails() {
        String file = "src/test/resources/histories/void/too-little-traffic.jsonl";
        assertEquals(1, run("chaos", "report", file, "--output", directory.toString()));
        assertTrue(out.toString().contains("2 operations, but at least 3 are required"), out::toString);
    }

    @Test
    void rejectsInvalidInput() throws IOException {
        Path file = directory.resolve("other");
        Files.writeString(file, "hello\n");
        assertEquals(2, run("chaos", "report", file.toString()));
        assertTrue(out.toString().contains("line 1: "), out::toString);
        assertEquals(3, run("chaos", "report", directory.resolve("nothing").toString()));
        assertEquals(2, run("chaos", "sample", file.toString(), "--operations", "0"));
    }

    @Test
    void everyCommandHasHelp() {
        CommandLine tree = ChaosMain.commandLine();
        List<String> paths = paths(tree, "").toList();
        assertTrue(
                paths.containsAll(List.of("chaos run", "chaos fault inject", "verify", "topic create")),
                paths::toString);
        for (String path : paths) {
            out.getBuffer().setLength(0);
            assertEquals(0, run(tree, (path + " --help").strip().split(" ", -1)), path);
            assertTrue(out.toString().contains("Usage: " + ("balsa " + path).strip()), out::toString);
        }
    }

    private static Stream<String> paths(CommandLine command, String path) {
        return Stream.concat(
                Stream.of(path),
                command.getSubcommands().entrySet().stream()
                        .flatMap(sub -> paths(sub.getValue(), (path + " " + sub.getKey()).strip())));
    }

    @Test
    void topLevelHelpGroupsTheCommandsByUse() {
        assertEquals(0, run("--help"));
        String help = out.toString();
        assertTrue(help.contains("Test your application under faults:\n  test "), help);
        List<String> ungrouped = help.substring(help.indexOf("Other commands:"), help.indexOf("Getting started:"))
                .lines()
                .filter(line -> line.matches("  \\S.*"))
                .map(line -> line.strip().split(" ", -1)[0])
                .toList();
        assertEquals(List.of("generate-completion", "help"), ungrouped, "add each new command to CommandList");
    }

    @Test
    void topLevelHelpListsChaos() {
        assertEquals(0, run("--help"));
        assertTrue(out.toString().contains("chaos  "), out::toString);
        assertTrue(out.toString().contains("simulate  "), out::toString);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            kill leader(orders-0)       | unknown partition orders-0; this run has chaos-0,
            kill follower(chaos-6,1)    | unknown partition chaos-6
            kill leader(chaos)          | unknown partition chaos;
            pause coordinator(billing)  | unknown group billing; this run has chaos-group
            kill broker(4)              | unknown broker 4; this run has brokers 1 to 3""")
    void planWithAnUnknownTargetFailsBeforeTheRun(String fault, String error) throws IOException {
        Path plan = Files.write(
                directory.resolve("plan.txt"),
                List.of("balsa-plan 1", "duration 9000ms", "7 at 0ms for 100ms " + fault));
        Path output = directory.resolve("run");
        assertEquals(2, run("chaos", "run", "--plan", plan.toString(), "--output", output.toString()));
        assertTrue(out.toString().contains("fault 7: " + error), out::toString);
        assertFalse(Files.exists(output));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            kill all             | --secure --load raw,queues | the workload queues cannot log in
            store-outage all     | --load compaction          | no workload uses the object store
            bit-flip(1) one(0)   | --brokers 2                | bit-flip needs at least 3 brokers
            truncate(1) one(0)   | --brokers 1                | truncate needs at least 3 brokers""")
    void impossibleCombinationFailsBeforeTheRun(String fault, String options, String error) throws IOException {
        Path plan = Files.write(
                directory.resolve("plan.txt"),
                List.of("balsa-plan 1", "duration 9000ms", "7 at 0ms for 100ms " + fault));
        Path output = directory.resolve("run");
        Stream<String> command = Stream.of("chaos", "run", "--plan", plan.toString(), "--output", output.toString());
        assertEquals(
                2, run(Stream.concat(command, Stream.of(options.split(" ", -1))).toArray(String[]::new)));
        assertTrue(out.toString().contains(error), out::toString);
        assertFalse(Files.exists(output));
    }

    @Test
    void killsScenarioNeedsNoPrivileges() {
        assertEquals(
                List.of(),
                Scenario.KILLS.kinds(Nemesis.kinds()).stream()
                        .filter(Nemesis::needsRoot)
                        .toList());
    }

    private int run(String... arguments) {
        return run(ChaosMain.commandLine(), arguments);
    }

    private int run(CommandLine command, String... arguments) {
        command.setOut(new PrintWriter(out, true));
        command.setErr(new PrintWriter(out, true));
        return command.execute(arguments);
    }
}
