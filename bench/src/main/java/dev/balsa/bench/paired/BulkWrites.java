package dev.balsa.bench.paired;

import dev.balsa.bench.cluster.Client;
import dev.balsa.bench.runner.Await;
import java.util.Map;

/** Produces as fast as the cluster acknowledges. */
final class BulkWrites implements SlicedLoad {
    private static final int LINGER_MS = 5;

    private final String topic;
    private final Client.Producer producer;
    private final byte[] value;
    private final int records;

    BulkWrites(LoadTarget target, int records) {
        this.topic = target.topic();
        this.producer = target.producer(LINGER_MS);
        this.value = target.newValue();
        this.records = records;
    }

    @Override
    public Slice.Work runSlice() throws Exception {
        Completions acknowledged = new Completions(records);
        long startNanos = System.nanoTime();
        for (int i = 0; i < records; i++) {
            producer.send(topic, null, null, value, acknowledged);
        }
        acknowledged.await();
        return new Slice.Work(records, Await.secondsSince(startNanos), Map.of());
    }

    @Override
    public void close() {
        producer.close();
    }
}
