package dev.balsa.bench.runner;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

class RunnerTest {
    private static final List<String> SUBJECTS = List.of("old", "new");

    @Test
    void roundsAlternateAndTheTableHasMediansRangesAndRatios(@TempDir Path work) throws IOException {
        Runner runner = new Runner(work, 3, 1, RunnerTest.class);
        List<String> order = new ArrayList<>();
        Iterator<Double> values = List.of(10.0, 15.0, 2_000.0, 90.0, 20.0, 30.0).iterator();

        runner.alternate("Produce", SUBJECTS, trial -> {
            order.add(trial.subject());
            trial.add("MB/s", values.next());
        });

        assertEquals(List.of("old", "new", "new", "old", "old", "new"), order);
        assertEquals("""
                **Produce**

                | | old | new |
                |---|--:|--:|
                | MB/s | 20 (10 to 90) | 30 (15 to 2,000), 1.50x |

                """, runner.report().markdown());
    }

    @Test
    void failedTrialKeepsItsFilesAndItsColumnWhileTheOthersRun(@TempDir Path work) throws IOException {
        Runner runner = new Runner(work, 1, 1, RunnerTest.class);
        List<Path> logs = new ArrayList<>();

        runner.alternate("", SUBJECTS, trial -> {
            logs.add(Files.createFile(trial.directory().resolve("server.log")));
            trial.add("MB/s", trial.subject().equals("old") ? Double.NaN : 0.5);
        });

        assertTrue(Files.exists(logs.getFirst()));
        assertFalse(Files.exists(logs.getLast().getParent()));
        String text = runner.report().markdown();
        assertTrue(text.contains("| MB/s | - | 0.500 |\n\nFailed: old in round 1"), text);
    }

    @Test
    void failedScenarioExitsWithOneAndStillWritesItsScaledSamples(@TempDir Path work) throws IOException {
        Path json = work.resolve("samples.json");

        int status = new CommandLine(new Failing()).execute("--scale=0.5", "--work=" + work, "--json=" + json);

        assertEquals(1, status);
        assertEquals(List.of(new Report.Sample("", "Records", "old", 1, 5)), Report.read(json));
    }

    private static final class Failing extends Scenario {
        Failing() {
            super(1);
        }

        @Override
        protected void run(Runner runner) throws IOException {
            runner.once("", "old", trial -> {
                trial.add("Records", trial.scaled(10));
                throw new IOException("expected by the test");
            });
        }
    }
}
