package dev.balsa.bench.compare;

import java.util.Map;
import java.util.stream.Stream;

/** A configuration under test: a system, its fsync policy and its client tuning. */
enum Contender {
    BALSA("Balsa"),
    KAFKA("Kafka, tuned"),
    KAFKA_FSYNC("Kafka, tuned, flush.messages=1"),
    KAFKA_DEFAULT("Kafka, defaults"),
    KAFKA_DEFAULT_FSYNC("Kafka, defaults, flush.messages=1"),
    NATS("NATS JetStream");

    final String label;

    Contender(String label) {
        this.label = label;
    }

    static Contender labelled(String label) {
        return Stream.of(values())
                .filter(contender -> contender.label.equals(label))
                .findAny()
                .orElseThrow();
    }

    /** Returns the contender that stands for this one's brokers. */
    Contender system() {
        return this == BALSA || this == NATS ? this : KAFKA;
    }

    boolean isTuned() {
        return this == BALSA || this == KAFKA || this == KAFKA_FSYNC;
    }

    Map<String, String> topicOptions() {
        return this == KAFKA_FSYNC || this == KAFKA_DEFAULT_FSYNC
                ? Map.of("flush.messages", "1", "min.insync.replicas", "2")
                : Map.of();
    }
}
