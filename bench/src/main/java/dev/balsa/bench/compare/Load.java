package dev.balsa.bench.compare;

import dev.balsa.cli.perf.Payloads;
import dev.balsa.cli.perf.Workload;
import java.time.Duration;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/** A workload of the comparison. */
enum Load {
    KIB("1 KiB, 6 partitions, unthrottled", 6, 1024, 0),
    SMALL("100 B, 6 partitions, unthrottled", 6, 100, 0),
    TEXT("1 KiB of text, lz4, 6 partitions, unthrottled", 6, 1024, 0),
    MANY("1 KiB, 300 partitions, random keys, unthrottled", 300, 1024, 0),
    TEN("1 KiB, 10 partitions, random keys, unthrottled", 10, 1024, 0),
    THOUSAND("1 KiB, 1,000 partitions, random keys, unthrottled", 1_000, 1024, 0),
    STEADY("1 KiB, 6 partitions, 5,000 records/s, linger 0", 6, 1024, 5_000),
    IDLE("1 KiB, 1 partition, 20 records/s, linger 0", 1, 1024, 20),
    END_TO_END("1 KiB, 6 partitions, 1,000 records/s, linger 0, to the consumer", 6, 1024, 1_000),
    NARROW("1 KiB, 6 partitions, 200 records/s, linger 0, to the consumer", 6, 1024, 200),
    WIDE("1 KiB, 2,000 partitions, 200 records/s, linger 0, to the consumer", 2_000, 1024, 200),
    WIDE_KEYS("1 KiB, 2,000 partitions, random keys, 200 records/s, linger 0, to the consumer", 2_000, 1024, 200),
    READ("consume 1 KiB records from the page cache, 6 partitions", 6, 1024, 0),
    TRANSACTIONS_1("transactions of 10 records of 100 B over 3 partitions, 1 producer", 3, 100, 0),
    TRANSACTIONS_16("transactions of 10 records of 100 B over 3 partitions, 16 producers", 3, 100, 0);

    final String label;
    final int partitions;
    final int recordBytes;

    /** 0 means unthrottled. */
    final double perSecond;

    Load(String label, int partitions, int recordBytes, double perSecond) {
        this.label = label;
        this.partitions = partitions;
        this.recordBytes = recordBytes;
        this.perSecond = perSecond;
    }

    Set<Contender> contenders() {
        return switch (this) {
            case KIB -> EnumSet.complementOf(EnumSet.of(Contender.NATS));
            case STEADY -> EnumSet.of(Contender.BALSA, Contender.KAFKA, Contender.KAFKA_FSYNC, Contender.NATS);
            case SMALL, MANY, IDLE -> EnumSet.of(Contender.BALSA, Contender.KAFKA, Contender.KAFKA_FSYNC);
            case TEN, THOUSAND -> EnumSet.of(Contender.BALSA);
            case TEXT, END_TO_END, NARROW, WIDE, WIDE_KEYS, READ, TRANSACTIONS_1, TRANSACTIONS_16 ->
                EnumSet.of(Contender.BALSA, Contender.KAFKA);
        };
    }

    /** Whether the workload measures latency rather than throughput. */
    boolean isPaced() {
        return perSecond > 0;
    }

    /** Whether the workload belongs to {@link WideConsumer}, and to no profile of the comparison. */
    boolean isSparse() {
        return this == NARROW || this == WIDE || this == WIDE_KEYS;
    }

    boolean isTransactional() {
        return this == TRANSACTIONS_1 || this == TRANSACTIONS_16;
    }

    Workload workload(Duration warmUp, Duration duration, double rate) {
        Payloads.Kind payload = this == TEXT ? Payloads.Kind.TEXT : Payloads.Kind.RANDOM;
        int keys = this == MANY || this == TEN || this == THOUSAND || this == WIDE_KEYS ? 100_000 : 0;
        return new Workload(recordBytes, payload, Long.MAX_VALUE, warmUp, duration, rate, keys, 1);
    }

    Map<String, String> producerOptions(Contender contender) {
        Map<String, String> options = new HashMap<>(Map.of("acks", "all"));
        if (contender.isTuned()) {
            options.putAll(Map.of("batch.size", "65536", "linger.ms", isPaced() ? "0" : "5"));
        }
        if (this == TEXT) {
            options.put("compression.type", "lz4");
        }
        return options;
    }
}
