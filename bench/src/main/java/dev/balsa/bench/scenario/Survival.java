package dev.balsa.bench.scenario;

import dev.balsa.bench.cluster.BalsaCluster;
import dev.balsa.bench.cluster.Client;
import dev.balsa.bench.cluster.ClusterScenario;
import dev.balsa.bench.runner.Await;
import dev.balsa.bench.runner.Machine;
import dev.balsa.bench.runner.Trial;
import dev.balsa.client.consumer.BalsaConsumer;
import dev.balsa.client.serialization.ByteArrayDeserializer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Fails if a record is missing, changed or duplicated. */
@Command(
        name = "survival",
        description = {
            "Many partitions with a record each: memory, and reading them after killing one broker and"
                    + " after killing all.",
            "Brokers get a 1 GiB heap and 20,000 file descriptors."
        })
public final class Survival extends ClusterScenario {
    @Option(names = "--partitions", paramLabel = "N")
    private int partitions = 50_000;

    public Survival() {
        super(1);
    }

    @Override
    protected void measure(Trial trial) throws Exception {
        Topics topics = Topics.of(trial.scaled(partitions));
        try (BalsaCluster cluster = balsa(trial)) {
            cluster.start();
            List<Long> pids = cluster.pids();
            double emptyBytes = (double) Machine.liveHeapBytes(pids.getFirst());
            topics.create(trial, cluster);
            trial.time("Writing one record to each", () -> write(cluster, topics));
            trial.time("Until healthy", cluster::awaitHealthy);
            trial.add("Open files per broker", Machine.openFiles(pids));
            trial.add("Resident memory per broker, MiB", Machine.residentMib(pids));
            double liveBytes = (double) Machine.liveHeapBytes(pids.getFirst());
            trial.add("Live heap per broker, MiB", liveBytes / (1 << 20));
            trial.add("Live heap per replica, bytes", (liveBytes - emptyBytes) / topics.partitions());

            Trial.Step verify = () -> topics.names().forEach(topic -> verify(cluster, topic, topics.partitionsEach()));
            cluster.kill(2);
            trial.time("Reading all records after kill -9 of one broker", verify);
            List<ProcessHandle> others = List.of(cluster.process(1), cluster.process(3));
            others.forEach(ProcessHandle::destroyForcibly);
            others.forEach(process -> process.onExit().join());
            trial.time("Restarting after kill -9 of all", cluster::start);
            trial.time("Reading all records after that", verify);
            trial.time("Until healthy again", cluster::awaitHealthy);
            trial.add("Open files per broker after the restart", Machine.openFiles(cluster.pids()));
        }
    }

    private static byte[] value(String topic, int partition) {
        return (topic + "-" + partition).getBytes(StandardCharsets.UTF_8);
    }

    private static void write(BalsaCluster cluster, Topics topics) {
        try (Client.Producer producer = cluster.producer()) {
            for (String topic : topics.names()) {
                IntStream.range(0, topics.partitionsEach())
                        .mapToObj(partition -> producer.send(topic, partition, value(topic, partition)))
                        .toList()
                        .forEach(CompletableFuture::join);
            }
        }
    }

    private static void verify(BalsaCluster cluster, String topic, int partitions) {
        BitSet found = new BitSet();
        Map<String, String> options = new HashMap<>(cluster.clientOptions(Client.BALSA));
        options.put("auto.offset.reset", "earliest");
        try (var consumer = new BalsaConsumer<>(options, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            consumer.assign(Client.balsaPartitions(topic, partitions));
            Await.until("a record from every partition of " + topic, () -> {
                for (var record : consumer.poll(Duration.ofMillis(100))) {
                    if (record.offset() != 0 || !Arrays.equals(record.value(), value(topic, record.partition()))) {
                        throw new IllegalStateException(
                                topic + "-" + record.partition() + " has a wrong record at offset " + record.offset());
                    }
                    found.set(record.partition());
                }
                return found.cardinality() == partitions;
            });
        }
    }
}
