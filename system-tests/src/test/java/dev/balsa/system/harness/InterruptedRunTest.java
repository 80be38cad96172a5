package dev.balsa.system.harness;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.balsa.chaos.Requirement;
import dev.balsa.chaos.Shell;
import dev.balsa.chaos.cluster.ClassArchive;
import dev.balsa.chaos.command.ChaosMain;
import dev.balsa.cli.local.JvmCommandLine;
import dev.balsa.client.admin.BalsaAdmin;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.Timeout;

/** Sends signals to the whole process group of {@code balsa chaos run}, as a terminal and {@code timeout} do. */
@Tag("full")
@Timeout(900)
class InterruptedRunTest {
    private static final Path HOME = Path.of("target/clusters/interrupted").toAbsolutePath();
    private static final int NETWORK = 44;
    private static final Duration HANG = Duration.ofMinutes(5);

    private Path output;
    private Path console;
    private Process harness;
    private List<ProcessHandle> children = List.of();

    @BeforeEach
    void requireLab(TestInfo test) throws IOException {
        Requirement.lab(HOME);
        output = Files.createDirectories(
                HOME.resolve(test.getTestMethod().orElseThrow().getName()));
        console = output.resolve("console.txt");
        Files.deleteIfExists(output.resolve("history.jsonl"));
    }

    @AfterEach
    void endHarness() {
        if (harness != null) {
            signalUntilExit();
        }
    }

    @Test
    void theFirstSignalHealsChecksAndReports() throws Exception {
        startWithLastingFaults();

        signal();

        assertEquals(1, harness.waitFor());
        JsonObject results = results();
        assertEquals("void", results.get("outcome").getAsString(), results::toString);
        assertEquals(
                "[\"aborted: interrupted by SIGTERM\"]",
                results.get("voidReasons").toString());
        JsonObject lostWrite = results.getAsJsonArray("properties").get(0).getAsJsonObject();
        assertEquals("lost-write", lostWrite.get("anomaly").getAsString());
        assertEquals("passed", lostWrite.get("verdict").getAsString());
        assertEquals(2, results.getAsJsonArray("faults").size());
        assertTrue(Files.readString(output.resolve("report.html")).contains("interrupted by SIGTERM"));
        assertNothingIsLeft();
    }

    @Test
    void theSecondSignalOnlyCleansUp() throws Exception {
        Files.writeString(output.resolve("results.json"), "the verdict of an earlier run");
        startWithLastingFaults();

        signalUntilExit();

        assertEquals(128 + 15, harness.exitValue());
        assertFalse(Files.exists(output.resolve("results.json")));
        assertNothingIsLeft();
    }

    @Test
    void anInterruptedSoakFindsWhatAnEarlierRoundHasLost() throws Exception {
        start("clocks", "--duration", "1h", "--seconds", "10", "--seed", "1", "--load", "transactions");
        awaitText(console, "round 2: traffic without faults");
        try (BalsaAdmin admin = new BalsaAdmin(Map.of("bootstrap.servers", "10.213." + NETWORK + ".1:9092"))) {
            admin.groups().delete("chaos1-group-txn-atomic");
        }

        signal();

        assertEquals(1, harness.waitFor());
        JsonObject results = results();
        assertEquals("failed", results.get("outcome").getAsString(), results::toString);
        var problems = results.getAsJsonArray("problems");
        assertTrue(
                problems.get(0).getAsString().startsWith("round 2: lost-retained-data: group chaos1-group-txn-atomic"),
                problems::toString);
        assertEquals("round 2: aborted: interrupted by SIGTERM", problems.get(1).getAsString());
        assertTrue(Files.readString(output.resolve("round-1/broker-1.log")).contains("started in"));
        assertNothingIsLeft();
    }

    private void startWithLastingFaults() throws IOException {
        Path plan = Files.write(
                output.resolve("lasting.txt"),
                List.of(
                        "balsa-plan 1",
                        "duration 7200000ms",
                        "1 at 0ms for 3600000ms delay(20,0) broker(1)",
                        "2 at 1000ms for 3600000ms pause broker(2)",
                        "3 at 3700000ms for 1000ms kill all"));
        start("--plan", plan.toString(), "--load", "raw");
        awaitText(output.resolve("history.jsonl"), "\"fault\":\"pause\"");
    }

    private void start(String... arguments) throws IOException {
        List<String> command = new ArrayList<>(List.of("setsid"));
        command.addAll(JvmCommandLine.java("-XX:TieredStopAtLevel=1"));
        command.addAll(ClassArchive.classPathOptions());
        command.addAll(List.of(ChaosMain.class.getName(), "chaos", "run", "--rate", "10"));
        command.addAll(List.of("--network", Integer.toString(NETWORK), "--output", output.toString()));
        command.addAll(List.of(arguments));
        harness = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(console.toFile())
                .start();
    }

    private void awaitText(Path file, String text) throws IOException {
        await().atMost(HANG)
                .until(() -> !harness.isAlive()
                        || (Files.exists(file) && Files.readString(file).contains(text)));
        assertTrue(harness.isAlive(), Files.readString(console));
        children = harness.descendants().toList();
    }

    private void signal() throws IOException {
        // The group is gone if the harness has just exited.
        Shell.run("sh", "-c", "kill -TERM -" + harness.pid() + " || true");
    }

    private void signalUntilExit() {
        await().atMost(HANG)
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(1_500))
                .until(() -> {
                    if (harness.isAlive()) {
                        signal();
                    }
                    return !harness.isAlive();
                });
    }

    private JsonObject results() throws IOException {
        return JsonParser.parseString(Files.readString(output.resolve("results.json")))
                .getAsJsonObject();
    }

    private void assertNothingIsLeft() throws IOException {
        assertTrue(children.size() >= 3, children::toString);
        assertEquals(List.of(), children.stream().filter(ProcessHandle::isAlive).toList());
        assertFalse(Shell.run("ip", "netns", "list").contains("balsa" + NETWORK + "-"));
        assertFalse(Shell.run("ip", "link", "show").contains("balsa" + NETWORK));
        assertFalse(Shell.run("losetup", "--list").contains(output.toString()));
    }
}
