package dev.balsa.bench.operations;

import dev.balsa.bench.Await;
import dev.balsa.bench.WorkDirectory;
import dev.balsa.chaos.cluster.ProcessCluster;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.MoveOptions;
import dev.balsa.client.admin.NewTopic;
import dev.balsa.client.producer.BalsaProducer;
import dev.balsa.client.producer.ProducerRecord;
import dev.balsa.client.serialization.ByteArraySerializer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.Future;
import org.HdrHistogram.Histogram;

/**
 * {@code bench/move [MEGABYTES] [THROTTLE_MIB] [QUIET_SECONDS]}: measures {@code acks=all} latency while replicas move.
 * Raising a topic's replication factor from 1 to 2 copies exactly its size, and makes each of the three brokers both
 * send and receive.
 */
public final class MoveBenchmark {

    private static final String BACKLOG = "backlog";
    private static final String LIVE = "live";
    private static final int PARTITIONS = 6;
    private static final int RECORD_BYTES = 100_000;

    private MoveBenchmark() {}

    public static void main(String[] arguments) throws Exception {
        int megabytes = arguments.length > 0 ? Integer.parseInt(arguments[0]) : 5_000;
        long throttle = (arguments.length > 1 ? Long.parseLong(arguments[1]) : 10) << 20;
        Duration quiet = Duration.ofSeconds(arguments.length > 2 ? Long.parseLong(arguments[2]) : 30);
        try (WorkDirectory work = WorkDirectory.temporary("balsa-move");
                ProcessCluster cluster = ProcessCluster.in(work.path(), 3, List.of())) {
            cluster.up();
            try (BalsaAdmin admin = new BalsaAdmin(Map.of("bootstrap.servers", cluster.bootstrap()))) {
                admin.createTopic(new NewTopic(BACKLOG, PARTITIONS, 1));
                admin.createTopic(new NewTopic(LIVE, PARTITIONS, 3));
                writeBacklog(cluster, megabytes);
                try (PacedLoad load = new PacedLoad(cluster.bootstrap(), LIVE, PARTITIONS)) {
                    measure(admin, load, megabytes, throttle, quiet);
                }
            }
        }
    }

    private static void writeBacklog(ProcessCluster cluster, int megabytes) throws Exception {
        System.err.println("writing " + megabytes + " MB");
        byte[] value = new byte[RECORD_BYTES];
        new SplittableRandom(1).nextBytes(value);
        List<Future<?>> sent = new ArrayList<>();
        try (BalsaProducer<byte[], byte[]> producer = new BalsaProducer<>(
                Map.of("bootstrap.servers", cluster.bootstrap()),
                new ByteArraySerializer(),
                new ByteArraySerializer())) {
            for (int i = 0; i < megabytes * (1_000_000 / RECORD_BYTES); i++) {
                sent.add(producer.send(new ProducerRecord<>(BACKLOG, i % PARTITIONS, null, value)));
            }
            for (Future<?> each : sent) {
                each.get();
            }
        }
    }

    private static void measure(BalsaAdmin admin, PacedLoad load, int megabytes, long throttle, Duration quiet) {
        System.err.println("warming up, then measuring the quiet cluster");
        load.start();
        Await.pause(quiet.multipliedBy(2));
        Histogram before = latenciesOver(load, quiet);

        System.err.println("moving");
        long startNanos = System.nanoTime();
        admin.membership().changeReplicationFactor(BACKLOG, 2, MoveOptions.throttled(throttle));
        while (!admin.membership().describe(false).isSettled()) {
            Await.pause(Duration.ofSeconds(1));
        }
        double seconds = (System.nanoTime() - startNanos) / 1e9;
        Histogram during = load.latencies();
        Histogram after = latenciesOver(load, quiet);

        Histogram bothQuiet = before.copy();
        bothQuiet.add(after);
        System.out.println("| phase | records | p50 | p99 | max |");
        System.out.println("|---|---|---|---|---|");
        printRow("before", before);
        printRow("during the move", during);
        printRow("after", after);
        System.out.printf(
                Locale.ROOT,
                "%n%d MB moved in %.0f s (%.1f MiB/s per broker, throttle %d); %d records failed; p99 is %.2f x the quiet value (target <= 2 x)%n",
                megabytes,
                seconds,
                megabytes * 1e6 / 3 / seconds / (1 << 20),
                throttle >> 20,
                load.failures(),
                (double) during.getValueAtPercentile(99) / (double) bothQuiet.getValueAtPercentile(99));
    }

    private static Histogram latenciesOver(PacedLoad load, Duration time) {
        var _ = load.latencies();
        Await.pause(time);
        return load.latencies();
    }

    private static void printRow(String phase, Histogram nanos) {
        System.out.printf(
                Locale.ROOT,
                "| %s | %d | %.1f ms | %.1f ms | %.1f ms |%n",
                phase,
                nanos.getTotalCount(),
                nanos.getValueAtPercentile(50) / 1e6,
                nanos.getValueAtPercentile(99) / 1e6,
                nanos.getMaxValue() / 1e6);
    }
}
