package dev.balsa.bench.runner;

import dev.balsa.chaos.cluster.ExitHook;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.StringJoiner;
import org.HdrHistogram.Histogram;

/** One subject in one round: where its files go, how long it measures, and where its samples go. */
public final class Trial {
    private static final Duration FORK_TIMEOUT = Duration.ofMinutes(10);

    private final Runner runner;
    private final String table;
    private final String subject;
    private final int round;
    private final Path directory;

    Trial(Runner runner, String table, String subject, int round, Path directory) {
        this.runner = runner;
        this.table = table;
        this.subject = subject;
        this.round = round;
        this.directory = directory;
    }

    public String subject() {
        return subject;
    }

    /** Counts from 1. */
    public int round() {
        return round;
    }

    /** Is empty at first, and is deleted unless the trial fails. */
    public Path directory() {
        return directory;
    }

    /** Applies {@code --scale} to a warm-up or a measured period. */
    public Duration seconds(double seconds) {
        return Duration.ofMillis(Math.round(1e3 * seconds * runner.scale()));
    }

    /** Applies {@code --scale} to an amount of work. The result is at least 1. */
    public int scaled(int count) {
        return (int) Math.ceil(count * runner.scale());
    }

    /** Waits for a warm-up or a measured period, to which {@code --scale} applies. */
    public void pause(double seconds) {
        Await.pause(seconds(seconds));
    }

    public void progress(String text) {
        System.err.println(subject + ", round " + round + ": " + text);
    }

    /** @param metric ends with the unit */
    public void add(String metric, double value) {
        runner.report().add(new Report.Sample(table, metric, subject, round, value));
        progress(metric + ": " + Report.format(value));
    }

    /** Returns a view that adds samples for another subject, for a trial that measures several side by side. */
    public Trial of(String otherTable, String otherSubject) {
        runner.report().addSubject(otherTable, otherSubject);
        return new Trial(runner, otherTable, otherSubject, round, directory);
    }

    /** Adds the median, the 99th percentile and the maximum, unless the histogram is empty. */
    public void add(String metric, Histogram nanos) {
        if (nanos.getTotalCount() > 0) {
            add(metric + ", p50 ms", nanos.getValueAtPercentile(50) / 1e6);
            add(metric + ", p99 ms", nanos.getValueAtPercentile(99) / 1e6);
            add(metric + ", max ms", nanos.getMaxValue() / 1e6);
        }
    }

    /** Runs the step and adds its duration in seconds. */
    public void time(String metric, Step step) throws Exception {
        long startNanos = System.nanoTime();
        step.run();
        add(metric + ", s", Await.secondsSince(startNanos));
    }

    /** A part of a trial. */
    @FunctionalInterface
    public interface Step {
        void run() throws Exception;
    }

    /** Runs one round of a scenario in a new JVM, which shares no JIT state, and returns its samples. */
    public List<Report.Sample> fork(List<String> jvmOptions, List<String> arguments) throws Exception {
        return fork(jvmOptions, List.of(), arguments);
    }

    /** @param libraries class path entries that take precedence over this JVM's */
    public List<Report.Sample> fork(List<String> jvmOptions, List<Path> libraries, List<String> arguments)
            throws Exception {
        StringJoiner classPath = new StringJoiner(File.pathSeparator);
        libraries.forEach(library -> classPath.add(library.toString()));
        classPath.add(System.getProperty("java.class.path"));
        Path json = directory.resolve("fork.json");
        Path log = directory.resolve("fork.log");
        List<String> command = new ArrayList<>(List.of(Machine.jdkTool("java")));
        command.addAll(jvmOptions);
        command.addAll(List.of("-cp", classPath.toString(), runner.main().getName()));
        command.addAll(arguments);
        command.addAll(List.of("--rounds=1", "--scale=" + runner.scale(), "--work=" + directory, "--json=" + json));
        Process process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        try (ExitHook _ = new ExitHook("bench-fork", process::destroyForcibly)) {
            if (!process.waitFor(FORK_TIMEOUT) || process.exitValue() != 0) {
                throw new IOException(arguments.getFirst() + " failed or timed out; see " + log);
            }
        }
        return Report.read(json);
    }
}
