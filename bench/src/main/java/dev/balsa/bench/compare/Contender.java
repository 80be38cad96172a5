package dev.balsa.bench.compare;

import java.util.LinkedHashMap;
import java.util.Map;

/** A configuration under test: a system, its fsync policy and its client tuning. */
enum Contender {
    BALSA("Balsa", Product.BALSA, false, true),
    KAFKA("Kafka, tuned", Product.KAFKA, false, true),
    KAFKA_FSYNC("Kafka, tuned, flush.messages=1", Product.KAFKA, true, true),
    KAFKA_DEFAULT("Kafka, defaults", Product.KAFKA, false, false),
    KAFKA_DEFAULT_FSYNC("Kafka, defaults, flush.messages=1", Product.KAFKA, true, false),
    NATS("NATS JetStream", Product.NATS, false, false);

    /** The system that supplies the brokers and the client. */
    enum Product {
        BALSA,
        KAFKA,
        NATS
    }

    private final String label;
    private final Product product;
    private final boolean synced;
    private final boolean tuned;

    Contender(String label, Product product, boolean synced, boolean tuned) {
        this.label = label;
        this.product = product;
        this.synced = synced;
        this.tuned = tuned;
    }

    String label() {
        return label;
    }

    Product product() {
        return product;
    }

    Map<String, String> topicOptions() {
        return synced ? Map.of("flush.messages", "1", "min.insync.replicas", "2") : Map.of();
    }

    /** Returns the producer options, with the scenario's tuning if this contender is tuned. */
    Map<String, String> producerOptions(Map<String, String> tuning) {
        Map<String, String> options = new LinkedHashMap<>();
        options.put("acks", "all");
        if (tuned) {
            options.putAll(tuning);
        } else if (tuning.containsKey("compression.type")) {
            options.put("compression.type", tuning.getOrDefault("compression.type", "none"));
        }
        return options;
    }
}
