package dev.balsa.bench.paired;

import dev.balsa.bench.cluster.Client;
import dev.balsa.bench.cluster.LogCluster;
import dev.balsa.bench.runner.Trial;
import java.util.Map;

/** The workloads of the benchmark. The records of one slice take about a second on two cores. */
enum PairedWorkload {
    BULK("1 KiB, 6 partitions, unthrottled", 6, 1024, 150_000),
    FETCH("consume 1 KiB records from the page cache, 6 partitions", 6, 1024, 1_000_000),
    SINGLE("100 B, 6 partitions, one record in flight", 6, 100, 500),
    LATENCY("1 KiB, 6 partitions, one record in flight, to the consumer", 6, 1024, 500),
    /** Longer, so that most writes follow the previous one of their partition as closely as under a steady load. */
    SPREAD("100 B, 1,000 partitions, 1,000 records/s", 1_000, 100, 5_000);

    private static final int PER_SECOND = 1_000;
    /** Keeps a long run from filling the disk. */
    private static final Map<String, String> SHORT_RETENTION =
            Map.of("segment.bytes", "134217728", "retention.bytes", "134217728");

    final String label;
    final int partitions;
    final int recordBytes;
    private final int recordsPerSlice;

    PairedWorkload(String label, int partitions, int recordBytes, int recordsPerSlice) {
        this.label = label;
        this.partitions = partitions;
        this.recordBytes = recordBytes;
        this.recordsPerSlice = recordsPerSlice;
    }

    /** Whether costs are stated per gigabyte instead of per record. */
    boolean isBulk() {
        return this == BULK || this == FETCH;
    }

    /** Creates the topic and connects the clients. */
    SlicedLoad open(Trial trial, LogCluster cluster, Client client, String topic) throws Exception {
        cluster.createTopic(topic, partitions, this == BULK ? SHORT_RETENTION : Map.of());
        LoadTarget target = new LoadTarget(client, cluster.clientOptions(client), topic, partitions, recordBytes);
        int records = trial.scaled(recordsPerSlice);
        return switch (this) {
            case BULK -> new BulkWrites(target, records);
            case FETCH -> new WholeReads(target, records);
            case SINGLE -> new SingleWrites(target, records, 0, false);
            case LATENCY -> new SingleWrites(target, records, 0, true);
            case SPREAD -> new SingleWrites(target, records, PER_SECOND, false);
        };
    }
}
