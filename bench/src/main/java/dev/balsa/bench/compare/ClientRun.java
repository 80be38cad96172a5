package dev.balsa.bench.compare;

import dev.balsa.cli.perf.BalsaSink;
import dev.balsa.cli.perf.BalsaSource;
import dev.balsa.cli.perf.ConsumeLoad;
import dev.balsa.cli.perf.EndToEndLoad;
import dev.balsa.cli.perf.Meter;
import dev.balsa.cli.perf.ProduceLoad;
import dev.balsa.cli.perf.RecordSink;
import dev.balsa.cli.perf.RecordSource;
import dev.balsa.cli.perf.Workload;
import dev.balsa.client.TopicPartition;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * Runs one workload with one client in its own JVM, so that runs share no JIT state. Arguments: {@code SCENARIO
 * CONTENDER BOOTSTRAP TOPIC WARM_UP_SECONDS SECONDS RESULT_FILE BROKER_PID...}. The system property
 * {@value #CERTIFICATES} turns on TLS.
 */
final class ClientRun {
    /** Names the directory of {@link Certificates}. */
    static final String CERTIFICATES = "compare.certificates";

    /** If true, Kafka's client is used against Balsa too. */
    static final String KAFKA_CLIENT = "compare.kafka.client";

    /** Caps the warm-up's share of the time spent filling the topic for the consume scenario. */
    private static final double MAX_FILL_SECONDS = 20;

    /** Time for the new connections of a warmed-up client to settle. */
    private static final double SETTLE_SECONDS = 3;

    /**
     * The warm-up uses several clients in sequence, so that the JIT deoptimization caused by closing and opening
     * connections happens before the measurement.
     */
    private static final int WARM_UP_CLIENTS = 4;

    private static final double WARM_UP_PER_SECOND = 5_000;

    private final Scenario scenario;
    private final Contender contender;
    private final String bootstrap;
    private final String topic;
    private final double warmUpSeconds;
    private final double seconds;
    private final List<ProcessUsage> usage = new ArrayList<>();
    private final List<SystemCpuTime> machine = new ArrayList<>();
    private final List<Long> brokers;

    private ClientRun(String[] arguments) {
        this.scenario = Scenario.valueOf(arguments[0]);
        this.contender = Contender.valueOf(arguments[1]);
        this.bootstrap = arguments[2];
        this.topic = arguments[3];
        this.warmUpSeconds = Double.parseDouble(arguments[4]);
        this.seconds = Double.parseDouble(arguments[5]);
        this.brokers = Arrays.stream(arguments).skip(7).map(Long::valueOf).toList();
    }

    public static void main(String[] arguments) throws Exception {
        ClientRun run = new ClientRun(arguments);
        run.measure().write(Path.of(arguments[6]));
    }

    private RunResult measure() throws IOException, InterruptedException {
        Meter meter = switch (scenario.kind()) {
            case PRODUCE -> produce();
            case END_TO_END -> endToEnd();
            case CONSUME -> consume();
            case TRANSACTIONS -> transactions();
        };
        Exception failure = meter.firstFailure();
        if (failure != null) {
            throw new IOException("a record failed, so this run measured nothing", failure);
        }
        if (usage.size() < 2) {
            throw new IOException("one send took longer than the whole run, so nothing was measured");
        }
        return RunResult.of(
                meter.result(),
                usage.getLast().since(usage.getFirst()),
                machine.getLast().since(machine.getFirst()));
    }

    private Meter meter(String... latencies) {
        Meter meter = new Meter(line -> {}, latencies);
        meter.atBoundaries(() -> {
            usage.add(ProcessUsage.of(brokers));
            machine.add(SystemCpuTime.sinceBoot());
        });
        return meter;
    }

    private Workload measured() {
        return workload(SETTLE_SECONDS, seconds, scenario.perSecond());
    }

    /**
     * One client's share of the warm-up. It has the same phases as the measured load, so that no new code path triggers
     * recompilation later. Low rates are raised, since 20 records/s would leave the code interpreted.
     */
    private Workload warmUp() {
        double half = warmUpSeconds / WARM_UP_CLIENTS / 2;
        return workload(half, half, scenario.isPaced() ? Math.max(WARM_UP_PER_SECOND, scenario.perSecond()) : 0);
    }

    private Workload workload(double warmUp, double duration, double perSecond) {
        return new Workload(
                scenario.recordBytes(),
                scenario.payload(),
                Long.MAX_VALUE,
                Duration.ofMillis((long) (warmUp * 1e3)),
                Duration.ofMillis((long) (duration * 1e3)),
                perSecond,
                scenario.keys(),
                1);
    }

    private Meter produce() {
        for (int i = 0; i < WARM_UP_CLIENTS; i++) {
            produce(warmUp(), unmeasured());
        }
        return produce(measured(), meter(ProduceLoad.ACKNOWLEDGED));
    }

    private Meter produce(Workload workload, Meter meter) {
        ProduceLoad load = new ProduceLoad(workload, meter, false);
        load.run(sink(load.acknowledgements()));
        return meter;
    }

    private Meter endToEnd() throws InterruptedException {
        for (int i = 0; i < WARM_UP_CLIENTS; i++) {
            endToEnd(warmUp(), unmeasured());
        }
        return endToEnd(measured(), meter(ProduceLoad.ACKNOWLEDGED, EndToEndLoad.CONSUMED));
    }

    private Meter endToEnd(Workload workload, Meter meter) throws InterruptedException {
        EndToEndLoad load = new EndToEndLoad(workload, meter);
        load.run(sink(load.acknowledgements()), source(true));
        return meter;
    }

    private Meter transactions() throws InterruptedException {
        Meter meter = meter(ProduceLoad.ACKNOWLEDGED, EndToEndLoad.CONSUMED);
        new TransactionLoad(scenario, meter)
                .run(
                        IntStream.range(0, scenario.producers())
                                .mapToObj(this::transactionalSink)
                                .toList(),
                        source(true),
                        Duration.ofMillis((long) (warmUpSeconds * 1e3)),
                        Duration.ofMillis((long) (seconds * 1e3)));
        return meter;
    }

    private TransactionalSink transactionalSink(int number) {
        Map<String, String> options = producerOptions();
        options.put("transactional.id", topic + "-" + number);
        return switch (client()) {
            case BALSA -> new BalsaTransactionalSink(options, topic);
            case KAFKA -> new KafkaTransactionalSink(options, topic);
            case NATS -> throw new IllegalStateException("NATS is supported only in produce scenarios");
        };
    }

    /** Fills the topic, reads it repeatedly to warm up, then measures one more read. */
    private Meter consume() throws IOException {
        double fillSeconds = Math.min(warmUpSeconds, MAX_FILL_SECONDS) + seconds;
        long written =
                produce(workload(0, fillSeconds, 0), unmeasured()).result().records();
        long warmNanos = System.nanoTime() + (long) (warmUpSeconds * 1e9);
        do {
            read(written, unmeasured());
        } while (System.nanoTime() - warmNanos < 0);
        Meter meter = meter();
        read(written, meter);
        return meter;
    }

    private void read(long records, Meter meter) throws IOException {
        try (RecordSource source = source(false)) {
            if (!new ConsumeLoad(meter, records, 0).run(source)) {
                throw new IOException("not all records were consumed");
            }
        }
    }

    /** Returns a meter for warm-up and fill loads, which does not sample broker CPU time. */
    private static Meter unmeasured() {
        return new Meter(line -> {}, ProduceLoad.ACKNOWLEDGED, EndToEndLoad.CONSUMED);
    }

    private Map<String, String> producerOptions() {
        Map<String, String> options = new LinkedHashMap<>(contender.producerOptions(scenario.tuning()));
        options.putAll(connection());
        return options;
    }

    private Contender.Product client() {
        return contender == Contender.BALSA && Boolean.getBoolean(KAFKA_CLIENT)
                ? Contender.Product.KAFKA
                : contender.product();
    }

    private Map<String, String> connection() {
        String directory = System.getProperty(CERTIFICATES, "");
        return Certificates.connection(bootstrap, directory.isEmpty() ? null : new Certificates(Path.of(directory)));
    }

    private RecordSink sink(RecordSink.Acknowledgements acknowledgements) {
        Map<String, String> options = producerOptions();
        return switch (client()) {
            case BALSA -> new BalsaSink(options, topic, acknowledgements);
            case KAFKA -> new KafkaSink(options, topic, acknowledgements);
            case NATS -> new NatsSink(bootstrap, topic, scenario.partitions(), acknowledgements);
        };
    }

    private RecordSource source(boolean fromEnd) {
        Map<String, String> options = connection();
        options.put("isolation.level", scenario.isTransactional() ? "read_committed" : "read_uncommitted");
        return switch (client()) {
            case BALSA -> {
                List<TopicPartition> all = IntStream.range(0, scenario.partitions())
                        .mapToObj(partition -> new TopicPartition(topic, partition))
                        .toList();
                yield new BalsaSource(options, all, fromEnd);
            }
            case KAFKA -> new KafkaSource(options, topic, scenario.partitions(), fromEnd);
            case NATS -> throw new IllegalStateException("NATS is supported only in produce scenarios");
        };
    }
}
