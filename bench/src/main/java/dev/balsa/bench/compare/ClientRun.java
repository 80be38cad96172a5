package dev.balsa.bench.compare;

import dev.balsa.bench.cluster.Client;
import dev.balsa.bench.cluster.Cluster;
import dev.balsa.bench.runner.Machine;
import dev.balsa.bench.runner.Runner;
import dev.balsa.bench.runner.Scenario;
import dev.balsa.bench.runner.Trial;
import dev.balsa.cli.perf.ConsumeLoad;
import dev.balsa.cli.perf.EndToEndLoad;
import dev.balsa.cli.perf.LatencySummary;
import dev.balsa.cli.perf.Meter;
import dev.balsa.cli.perf.PerfResult;
import dev.balsa.cli.perf.ProduceLoad;
import dev.balsa.cli.perf.RecordSink;
import dev.balsa.cli.perf.RecordSource;
import dev.balsa.cli.perf.Workload;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Runs one workload with one client. {@link Comparison} starts it in a new JVM, so that runs share no JIT state. */
@Command(name = "client", hidden = true)
public final class ClientRun extends Scenario {
    static final String RECORDS_PER_SECOND = "Records/s";
    static final String ACK_P99 = "Ack, p99 ms";
    static final String BROKER_LOAD = "Broker CPU, % of a core";
    static final String CLIENT_LOAD = "Client CPU, % of a core";

    static final List<String> JVM_OPTIONS = List.of(
            "-Xms512m",
            "-Xmx512m",
            "-XX:+UseG1GC",
            "--enable-native-access=ALL-UNNAMED",
            "--sun-misc-unsafe-memory-access=allow",
            "-DBALSA_LOG_LEVEL=error");

    /** Caps the warm-up's share of the time spent filling the topic to consume. */
    private static final double MAX_FILL_SECONDS = 20;

    /** Time for the new connections of a warmed-up client to settle. */
    private static final double SETTLE_SECONDS = 3;

    /**
     * The warm-up uses several clients in sequence, so that the JIT deoptimization caused by closing and opening
     * connections happens before the measurement.
     */
    private static final int WARM_UP_CLIENTS = 4;

    private static final double WARM_UP_PER_SECOND = 5_000;

    @Option(names = "--load")
    private Load load = Load.KIB;

    @Option(names = "--contender")
    private Contender contender = Contender.BALSA;

    @Option(names = "--client")
    private Client client = Client.BALSA;

    @Option(names = "--topic")
    private String topic = "";

    @Option(names = "--warm-up")
    private double warmUpSeconds;

    @Option(names = "--seconds")
    private double seconds;

    /** If set, the topic already holds so many records, and each pass over them is measured. */
    @Option(names = "--stored-records")
    private long storedRecords;

    @Option(names = "--broker-pid")
    private List<Long> brokers = List.of();

    @Option(names = "--connection")
    private Map<String, String> connection = Map.of();

    public ClientRun() {
        super(1);
    }

    /** Returns the command line of a run, as a mutable list. */
    static List<String> arguments(
            Cluster cluster, Client client, Load load, String topic, double warmUpSeconds, double seconds)
            throws IOException {
        List<String> arguments = new ArrayList<>(List.of(
                "client",
                "--load=" + load,
                "--client=" + client,
                "--topic=" + topic,
                "--warm-up=" + warmUpSeconds,
                "--seconds=" + seconds));
        cluster.pids().forEach(pid -> arguments.add("--broker-pid=" + pid));
        cluster.clientOptions(client).forEach((key, value) -> arguments.add("--connection=" + key + "=" + value));
        return arguments;
    }

    @Override
    protected void run(Runner runner) throws IOException {
        runner.once("", contender.label, storedRecords > 0 ? this::measurePasses : this::measure);
    }

    private void measurePasses(Trial trial) throws Exception {
        warmUpReads(trial, storedRecords);
        long endNanos = System.nanoTime() + trial.seconds(seconds).toNanos();
        do {
            measure(trial);
        } while (System.nanoTime() - endNanos < 0);
    }

    private void measure(Trial trial) throws Exception {
        List<Machine.Usage> usage = new ArrayList<>();
        Meter meter = newMeter();
        meter.atBoundaries(() -> usage.add(Machine.usage(brokers)));
        if (load.isTransactional()) {
            transact(trial, meter);
        } else if (storedRecords > 0) {
            read(storedRecords, meter);
        } else if (load == Load.READ) {
            consume(trial, meter);
        } else {
            produce(trial, meter);
        }
        if (meter.firstFailure() != null) {
            throw new IOException("a record failed, so this run measured nothing", meter.firstFailure());
        }
        if (usage.size() < 2) {
            throw new IOException("one send took longer than the whole run, so nothing was measured");
        }
        report(trial, meter.result(), usage.getLast().since(usage.getFirst()));
    }

    private void report(Trial trial, PerfResult result, Machine.Usage usage) {
        trial.add(RECORDS_PER_SECOND, result.recordsPerSecond());
        if (load.isTransactional()) {
            trial.add("Transactions/s", result.recordsPerSecond() / TransactionLoad.RECORDS_PER_TRANSACTION);
        }
        trial.add("MB/s", result.megabytesPerSecond());
        report(
                trial,
                load.isTransactional() ? "Commit" : "Ack",
                result.latencies().get(ProduceLoad.ACKNOWLEDGED));
        report(
                trial,
                load.isTransactional() ? "Commit to visibility" : "End to end",
                result.latencies().get(EndToEndLoad.CONSUMED));
        if (load.isSparse() && result.bytes() > 0) {
            trial.add(BROKER_LOAD, 100 * usage.cpuSeconds() / result.seconds());
            trial.add(CLIENT_LOAD, 100 * result.cpuSecondsPerGb() * result.bytes() / 1e9 / result.seconds());
        }
        // A short warm-up may complete no record.
        if (result.bytes() > 0) {
            trial.add("Broker CPU, s/GB", usage.cpuSeconds() / (result.bytes() / 1e9));
            trial.add("Client CPU, s/GB", result.cpuSecondsPerGb());
            trial.add("Disk writes, MB/s", usage.writtenBytes() / 1e6 / result.seconds());
            trial.add("Steal, %", 100.0 * usage.stolenTicks() / Math.max(1, usage.ticks()));
        }
    }

    private static void report(Trial trial, String name, @Nullable LatencySummary latency) {
        if (latency != null && latency.samples() > 0) {
            trial.add(name + ", p50 ms", latency.p50());
            trial.add(name + ", p99 ms", latency.p99());
        }
    }

    private static Meter newMeter() {
        return new Meter(_ -> {}, ProduceLoad.ACKNOWLEDGED, EndToEndLoad.CONSUMED);
    }

    /**
     * A client's share of the warm-up has the same phases as the measured load, so that no new code path triggers
     * recompilation later. Low rates are raised, since 20 records/s would leave the code interpreted.
     */
    private void produce(Trial trial, Meter meter) throws Exception {
        Duration half = trial.seconds(warmUpSeconds / WARM_UP_CLIENTS / 2);
        for (int i = 0; i < WARM_UP_CLIENTS; i++) {
            produce(
                    load.workload(half, half, load.isPaced() ? Math.max(WARM_UP_PER_SECOND, load.perSecond) : 0),
                    newMeter());
        }
        produce(load.workload(trial.seconds(SETTLE_SECONDS), trial.seconds(seconds), load.perSecond), meter);
    }

    private void produce(Workload workload, Meter meter) throws Exception {
        if (load == Load.END_TO_END || load.isSparse()) {
            EndToEndLoad run = new EndToEndLoad(workload, meter);
            run.run(sink(run.acknowledgements()), source(true));
        } else {
            ProduceLoad run = new ProduceLoad(workload, meter, false);
            run.run(sink(run.acknowledgements()));
        }
    }

    private void transact(Trial trial, Meter meter) throws InterruptedException {
        List<Client.Producer> producers = IntStream.range(0, load == Load.TRANSACTIONS_16 ? 16 : 1)
                .mapToObj(number -> producer(Map.of("transactional.id", topic + "-" + number)))
                .toList();
        new TransactionLoad(load, topic, meter)
                .run(producers, source(true), trial.seconds(warmUpSeconds), trial.seconds(seconds));
    }

    /** Fills the topic, reads it repeatedly to warm up, then measures one more read. */
    private void consume(Trial trial, Meter meter) throws Exception {
        Meter fill = newMeter();
        produce(
                load.workload(Duration.ZERO, trial.seconds(Math.min(warmUpSeconds, MAX_FILL_SECONDS) + seconds), 0),
                fill);
        long records = fill.result().records();
        warmUpReads(trial, records);
        read(records, meter);
    }

    private void warmUpReads(Trial trial, long records) throws IOException {
        long warmNanos = System.nanoTime() + trial.seconds(warmUpSeconds).toNanos();
        do {
            read(records, newMeter());
        } while (System.nanoTime() - warmNanos < 0);
    }

    private void read(long records, Meter meter) throws IOException {
        try (RecordSource source = source(false)) {
            if (!new ConsumeLoad(meter, records, 0).run(source)) {
                throw new IOException("not all records were consumed");
            }
        }
    }

    private Client.Producer producer(Map<String, String> more) {
        Map<String, String> options = load.producerOptions(contender);
        options.putAll(connection);
        options.putAll(more);
        return client.producer(options);
    }

    private RecordSink sink(RecordSink.Acknowledgements acknowledgements) throws Exception {
        if (contender == Contender.NATS) {
            return new NatsSink(
                    connection.getOrDefault("bootstrap.servers", ""), topic, load.partitions, acknowledgements);
        }
        Client.Producer producer = producer(Map.of());
        return new RecordSink() {
            @Override
            public void send(byte @Nullable [] key, byte[] value, long dueNanos) {
                int sizeBytes = value.length + (key == null ? 0 : key.length);
                producer.send(
                        topic,
                        null,
                        key,
                        value,
                        failure -> acknowledgements.onCompletion(dueNanos, sizeBytes, failure));
            }

            @Override
            public void close(Duration timeout) {
                producer.close(timeout);
            }
        };
    }

    private RecordSource source(boolean fromEnd) {
        Map<String, String> options = new HashMap<>(connection);
        options.put("isolation.level", load.isTransactional() ? "read_committed" : "read_uncommitted");
        return client.source(options, topic, load.partitions, fromEnd);
    }
}
