package dev.balsa.bench.runner;

import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** A command of {@code bench/run}. It prints its report even if it fails, and exits with 1 if any trial has failed. */
@Command(showDefaultValues = true, sortOptions = false)
public abstract class Scenario implements Callable<Integer> {
    @Option(
            names = "--rounds",
            paramLabel = "N",
            description = "Trials per subject. Every other round reverses the order.")
    private int rounds;

    @Option(
            names = "--scale",
            paramLabel = "FACTOR",
            description =
                    "Multiplies warm-ups, measured periods and amounts of data. 0.05 only shows that a scenario runs.")
    private double scale = 1;

    @Option(
            names = "--work",
            paramLabel = "DIRECTORY",
            description = "Holds data and logs, so it should be on the disk under test.")
    private Path work = Path.of(System.getProperty("bench.work", System.getProperty("java.io.tmpdir")));

    @Option(names = "--json", paramLabel = "FILE", description = "Also write every sample to this file.")
    private @Nullable Path json;

    @Spec
    private @Nullable CommandSpec spec;

    protected Scenario(int defaultRounds) {
        this.rounds = defaultRounds;
    }

    protected abstract void run(Runner runner) throws Exception;

    /** Rejects the command line unless the condition holds. */
    protected final void require(boolean condition, String message) {
        if (!condition) {
            throw new CommandLine.ParameterException(
                    Objects.requireNonNull(spec).commandLine(), message);
        }
    }

    @Override
    public final Integer call() throws Exception {
        require(rounds > 0 && scale > 0, "--rounds and --scale must be positive");
        Class<?> main = Objects.requireNonNull(spec).root().userObject().getClass();
        Runner runner = new Runner(work, rounds, scale, main);
        try {
            run(runner);
        } finally {
            System.out.print(runner.report().markdown());
            if (json != null) {
                runner.report().write(json);
            }
        }
        return runner.report().hasFailures() ? 1 : 0;
    }
}
