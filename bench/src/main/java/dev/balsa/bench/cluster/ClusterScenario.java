package dev.balsa.bench.cluster;

import dev.balsa.bench.runner.Report;
import dev.balsa.bench.runner.Runner;
import dev.balsa.bench.runner.Scenario;
import dev.balsa.bench.runner.Trial;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import picocli.CommandLine.Parameters;

/** A scenario that measures each subject of the command line on clusters of its own. */
public abstract class ClusterScenario extends Scenario {
    /** The subject that stands for the distribution of this checkout. */
    public static final String BALSA = "balsa";

    public static final String KAFKA = "kafka";

    @Parameters(
            paramLabel = "SUBJECT",
            description = "balsa (this checkout), the directory of an unpacked distribution, or kafka if the"
                    + " scenario supports it. Ratios refer to the first.")
    private List<String> subjects = List.of(BALSA);

    protected ClusterScenario(int defaultRounds) {
        super(defaultRounds);
    }

    protected abstract void measure(Trial trial) throws Exception;

    protected boolean supportsKafka() {
        return false;
    }

    @Override
    protected final void run(Runner runner) throws IOException {
        for (String subject : subjects) {
            if (subject.equals(KAFKA)) {
                require(supportsKafka(), "This scenario measures only Balsa; omit kafka");
            } else {
                Path launcher = BalsaCluster.distribution(subject).resolve("bin/balsa");
                require(Files.isExecutable(launcher), launcher + " does not exist; name an unpacked distribution");
            }
        }
        runner.alternate("", subjects, this::measure);
        publish(runner.report());
    }

    /** Runs after the last trial. */
    protected void publish(Report report) throws IOException {}

    /** Returns three unstarted brokers of the trial's subject, which must be Balsa. */
    protected static BalsaCluster balsa(Trial trial, String... configs) throws IOException {
        return new BalsaCluster(trial.directory(), trial.subject(), Cluster.BROKERS, List.of(configs));
    }

    /** Returns three unstarted brokers of the trial's subject. Kafka keeps its defaults. */
    protected static LogCluster cluster(Trial trial, String... balsaConfigs) throws IOException {
        return trial.subject().equals(KAFKA)
                ? new KafkaCluster(trial.directory(), Cluster.BROKERS, List.of())
                : balsa(trial, balsaConfigs);
    }
}
