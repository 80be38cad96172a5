package dev.balsa.bench.runner;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** Runs trials, each in a directory of its own, and collects their samples. Not thread-safe. */
public final class Runner {
    /** One measurement of one subject. It must have stopped its processes when it returns or throws. */
    @FunctionalInterface
    public interface Measurement {
        void run(Trial trial) throws Exception;
    }

    private final Report report = new Report();
    private final Path work;
    private final int rounds;
    private final double scale;
    private final Class<?> main;

    /** @param main the class that runs scenarios, for {@link Trial#fork} */
    Runner(Path work, int rounds, double scale, Class<?> main) {
        this.work = work.toAbsolutePath();
        this.rounds = rounds;
        this.scale = scale;
        this.main = main;
    }

    public Report report() {
        return report;
    }

    double scale() {
        return scale;
    }

    Class<?> main() {
        return main;
    }

    /**
     * Measures every subject in every round, in the order A B, B A, A B, which cancels a drift of the machine.
     *
     * @param table the title of the report's table for the samples; may be empty
     */
    public void alternate(String table, List<String> subjects, Measurement measurement) throws IOException {
        for (int round = 1; round <= rounds; round++) {
            for (String subject : round % 2 == 1 ? subjects : subjects.reversed()) {
                run(table, subject, round, measurement);
            }
        }
    }

    /** Runs one trial, whatever the number of rounds. */
    public void once(String table, String subject, Measurement measurement) throws IOException {
        run(table, subject, 1, measurement);
    }

    /** A failed trial keeps its directory and leaves a gap in the report; the other trials still run. */
    private void run(String table, String subject, int round, Measurement measurement) throws IOException {
        Path directory = Files.createTempDirectory(Files.createDirectories(work), "trial-");
        report.addSubject(table, subject);
        Trial trial = new Trial(this, table, subject, round, directory);
        trial.progress("starting " + table);
        try {
            measurement.run(trial);
        } catch (Exception | AssertionError e) {
            // The remaining trials continue, and the report names only the failed trial, so print the cause here.
            e.printStackTrace(System.err);
            report.addFailure(subject + " in round " + round + "; its data and logs are in " + directory);
            return;
        }
        delete(directory);
    }

    /** Deletes the directory recursively, if it exists. All writers must have stopped. */
    public static void delete(Path directory) throws IOException {
        if (Files.exists(directory)) {
            try (Stream<Path> files = Files.walk(directory)) {
                for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                    Files.delete(file);
                }
            }
        }
    }
}
