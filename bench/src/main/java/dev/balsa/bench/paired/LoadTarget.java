package dev.balsa.bench.paired;

import dev.balsa.bench.cluster.Client;
import dev.balsa.cli.perf.RecordSource;
import java.util.HashMap;
import java.util.Map;
import java.util.SplittableRandom;

/** A topic, and the client that reaches it. */
record LoadTarget(Client client, Map<String, String> connection, String topic, int partitions, int recordBytes) {
    Client.Producer producer(int lingerMs) {
        Map<String, String> options = new HashMap<>(connection);
        options.putAll(Map.of("acks", "all", "batch.size", "65536", "linger.ms", Integer.toString(lingerMs)));
        return client.producer(options);
    }

    RecordSource source(boolean fromEnd) {
        return client.source(connection, topic, partitions, fromEnd);
    }

    /** Not zeros, which a virtual disk may write faster than real data. */
    byte[] newValue() {
        byte[] value = new byte[recordBytes];
        new SplittableRandom(1).nextBytes(value);
        return value;
    }
}
