package dev.balsa.bench.paired;

import dev.balsa.bench.cluster.BalsaCluster;
import dev.balsa.bench.cluster.Certificates;
import dev.balsa.bench.cluster.Cluster;
import dev.balsa.bench.cluster.ClusterScenario;
import dev.balsa.bench.cluster.KafkaCluster;
import dev.balsa.bench.cluster.LogCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Starts and owns the clusters of a trial. */
final class Arms implements AutoCloseable {
    /** @param switches null unless the arm shares the cluster of its build with other arms */
    record Subject(String name, String build, @Nullable Byte switches) {
        private static final Pattern SWITCHED = Pattern.compile("(.+):(\\d{1,2})");

        static Subject parse(String text) {
            Matcher switched = SWITCHED.matcher(text);
            return switched.matches()
                    ? new Subject(text, switched.group(1), Byte.valueOf(switched.group(2)))
                    : new Subject(text, text, null);
        }

        /** The same again, which shows the error of the method. Without switches it has other JVMs, as builds do. */
        Subject asControl() {
            return new Subject("control", build, switches);
        }

        boolean isKafka() {
            return build.equals(ClusterScenario.KAFKA);
        }
    }

    /**
     * Makes the JIT compiler optimize a method after far fewer calls than a broker's options require. A fetch of a
     * megabyte is a single call, so the fetch path would otherwise be warm only after hundreds of gigabytes.
     */
    private static final List<String> EARLY_COMPILATION = List.of(
            "-XX:Tier4InvocationThreshold=2000",
            "-XX:Tier4MinInvocationThreshold=400",
            "-XX:Tier4CompileThreshold=5000",
            "-XX:Tier4BackEdgeThreshold=40000");

    private final Path directory;
    private final List<String> configs;
    private final boolean usesTls;
    private final List<LogCluster> clusters = new ArrayList<>();
    private final List<Arm> arms = new ArrayList<>();
    private final Map<String, Arm> shared = new HashMap<>();
    private @Nullable Certificates certificates;

    /** @param configs options of Balsa's brokers */
    Arms(Path directory, List<String> configs, boolean usesTls) {
        this.directory = directory;
        this.configs = configs;
        this.usesTls = usesTls;
    }

    void add(Subject subject) throws IOException {
        byte switches = Objects.requireNonNullElse(subject.switches(), (byte) 0);
        Arm running = subject.switches() == null ? null : shared.get(subject.build());
        if (running != null) {
            arms.add(new Arm(subject.name(), running.cluster(), running.switchFile(), switches));
            return;
        }
        Path home = directory.resolve("cluster-" + (clusters.size() + 1));
        Path switchFile = Files.write(Path.of(home + ".switches"), new byte[1]);
        LogCluster cluster = subject.isKafka() ? startKafka(home) : startBalsa(home, subject.build(), switchFile);
        arms.add(new Arm(subject.name(), cluster, switchFile, switches));
        if (subject.switches() != null) {
            shared.put(subject.build(), arms.getLast());
        }
    }

    private LogCluster startBalsa(Path home, String build, Path switchFile) throws IOException {
        BalsaCluster balsa = new BalsaCluster(home, build, Cluster.BROKERS, configs);
        clusters.add(balsa);
        balsa.processes().environment(Map.of("BENCH_SWITCHES", switchFile.toString()));
        for (int id = 1; id <= Cluster.BROKERS; id++) {
            Files.createDirectories(balsa.processes().brokerDirectory(id));
            Files.write(balsa.processes().broker(id).jvmOptions(), EARLY_COMPILATION);
        }
        if (usesTls) {
            certificates = balsa.startSecure();
        } else {
            balsa.start();
        }
        return balsa;
    }

    private LogCluster startKafka(Path home) throws IOException {
        KafkaCluster kafka = new KafkaCluster(
                home,
                Cluster.BROKERS,
                List.of("log.retention.check.interval.ms=1000", "log.initial.task.delay.ms=1000"),
                Stream.concat(KafkaCluster.BENCHMARK_JVM_OPTIONS.stream(), EARLY_COMPILATION.stream())
                        .toList());
        clusters.add(kafka);
        if (certificates == null) {
            kafka.start();
        } else {
            kafka.startSecure(certificates);
        }
        return kafka;
    }

    List<Arm> all() {
        return List.copyOf(arms);
    }

    @Override
    public void close() throws IOException {
        IOException failure = null;
        for (LogCluster cluster : clusters) {
            try {
                cluster.close();
            } catch (IOException e) {
                failure = e;
            }
        }
        if (failure != null) {
            throw failure;
        }
    }
}
