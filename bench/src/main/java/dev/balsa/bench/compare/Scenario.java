package dev.balsa.bench.compare;

import dev.balsa.cli.perf.Payloads;
import java.util.List;
import java.util.Map;

/** A workload that is run against each of its contenders. */
@SuppressWarnings("ImmutableEnumChecker") // The collections are made by Map.of and List.of.
enum Scenario {
    KIB(
            "1 KiB, 6 partitions, unthrottled",
            Kind.PRODUCE,
            6,
            1024,
            Payloads.Kind.RANDOM,
            0,
            0,
            Common.BATCHING,
            Common.ALL_KAFKA_VARIANTS),
    SMALL(
            "100 B, 6 partitions, unthrottled",
            Kind.PRODUCE,
            6,
            100,
            Payloads.Kind.RANDOM,
            0,
            0,
            Common.BATCHING,
            Common.WITH_KAFKA_FSYNC),
    TEXT(
            "1 KiB of text, lz4, 6 partitions, unthrottled",
            Kind.PRODUCE,
            6,
            1024,
            Payloads.Kind.TEXT,
            0,
            0,
            Map.of("batch.size", "65536", "linger.ms", "5", "compression.type", "lz4"),
            Common.WITH_KAFKA),
    MANY(
            "1 KiB, 300 partitions, random keys, unthrottled",
            Kind.PRODUCE,
            300,
            1024,
            Payloads.Kind.RANDOM,
            0,
            100_000,
            Common.BATCHING,
            Common.WITH_KAFKA_FSYNC),
    TEN(
            "1 KiB, 10 partitions, random keys, unthrottled",
            Kind.PRODUCE,
            10,
            1024,
            Payloads.Kind.RANDOM,
            0,
            100_000,
            Common.BATCHING,
            List.of(Contender.BALSA)),
    THOUSAND(
            "1 KiB, 1,000 partitions, random keys, unthrottled",
            Kind.PRODUCE,
            1_000,
            1024,
            Payloads.Kind.RANDOM,
            0,
            100_000,
            Common.BATCHING,
            List.of(Contender.BALSA)),
    STEADY(
            "1 KiB, 6 partitions, 5,000 records/s, linger 0",
            Kind.PRODUCE,
            6,
            1024,
            Payloads.Kind.RANDOM,
            5_000,
            0,
            Common.NO_LINGER,
            Common.WITH_NATS),
    IDLE(
            "1 KiB, 1 partition, 20 records/s, linger 0",
            Kind.PRODUCE,
            1,
            1024,
            Payloads.Kind.RANDOM,
            20,
            0,
            Common.NO_LINGER,
            Common.WITH_KAFKA_FSYNC),
    END_TO_END(
            "1 KiB, 6 partitions, 1,000 records/s, linger 0, to the consumer",
            Kind.END_TO_END,
            6,
            1024,
            Payloads.Kind.RANDOM,
            1_000,
            0,
            Common.NO_LINGER,
            Common.WITH_KAFKA),
    READ(
            "consume 1 KiB records from the page cache, 6 partitions",
            Kind.CONSUME,
            6,
            1024,
            Payloads.Kind.RANDOM,
            0,
            0,
            Common.BATCHING,
            Common.WITH_KAFKA),
    TRANSACTIONS_1(
            "transactions of 10 records of 100 B over 3 partitions, 1 producer",
            Kind.TRANSACTIONS,
            3,
            100,
            Payloads.Kind.RANDOM,
            0,
            0,
            Common.BATCHING,
            Common.WITH_KAFKA),
    TRANSACTIONS_16(
            "transactions of 10 records of 100 B over 3 partitions, 16 producers",
            Kind.TRANSACTIONS,
            3,
            100,
            Payloads.Kind.RANDOM,
            0,
            0,
            Common.BATCHING,
            Common.WITH_KAFKA);

    enum Kind {
        PRODUCE,
        END_TO_END,
        CONSUME,
        TRANSACTIONS
    }

    /** A holder class, because enum constants are initialized before the enum's static fields. */
    private static final class Common {
        private static final Map<String, String> BATCHING = Map.of("batch.size", "65536", "linger.ms", "5");
        private static final Map<String, String> NO_LINGER = Map.of("batch.size", "65536", "linger.ms", "0");
        private static final List<Contender> ALL_KAFKA_VARIANTS = List.of(
                Contender.BALSA,
                Contender.KAFKA,
                Contender.KAFKA_FSYNC,
                Contender.KAFKA_DEFAULT,
                Contender.KAFKA_DEFAULT_FSYNC);
        private static final List<Contender> WITH_KAFKA = List.of(Contender.BALSA, Contender.KAFKA);
        private static final List<Contender> WITH_KAFKA_FSYNC =
                List.of(Contender.BALSA, Contender.KAFKA, Contender.KAFKA_FSYNC);
        private static final List<Contender> WITH_NATS =
                List.of(Contender.BALSA, Contender.KAFKA, Contender.KAFKA_FSYNC, Contender.NATS);
    }

    private final String label;
    private final Kind kind;
    private final int partitions;
    private final int recordBytes;
    private final Payloads.Kind payload;
    private final double perSecond;
    private final int keys;
    private final Map<String, String> tuning;
    private final List<Contender> contenders;

    Scenario(
            String label,
            Kind kind,
            int partitions,
            int recordBytes,
            Payloads.Kind payload,
            double perSecond,
            int keys,
            Map<String, String> tuning,
            List<Contender> contenders) {
        this.label = label;
        this.kind = kind;
        this.partitions = partitions;
        this.recordBytes = recordBytes;
        this.payload = payload;
        this.perSecond = perSecond;
        this.keys = keys;
        this.tuning = tuning;
        this.contenders = contenders;
    }

    String label() {
        return label;
    }

    Kind kind() {
        return kind;
    }

    int partitions() {
        return partitions;
    }

    int recordBytes() {
        return recordBytes;
    }

    Payloads.Kind payload() {
        return payload;
    }

    /** Returns the target record rate; 0 means unthrottled. */
    double perSecond() {
        return perSecond;
    }

    /** Returns the number of concurrent producers. */
    int producers() {
        return this == TRANSACTIONS_16 ? 16 : 1;
    }

    boolean isTransactional() {
        return kind == Kind.TRANSACTIONS;
    }

    int keys() {
        return keys;
    }

    Map<String, String> tuning() {
        return tuning;
    }

    List<Contender> contenders() {
        return contenders;
    }

    /** Returns whether the scenario measures latency rather than throughput. */
    boolean isPaced() {
        return perSecond > 0;
    }
}
