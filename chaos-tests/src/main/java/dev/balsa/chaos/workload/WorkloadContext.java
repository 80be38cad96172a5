package dev.balsa.chaos.workload;

import dev.balsa.chaos.history.HistoryWriter;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.admin.BalsaAdmin;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * State shared by all clients of a run.
 *
 * @param topic the main topic, and the prefix of other topic names
 * @param group the main consumer group, and the prefix of other group ids
 * @param processes source of process numbers
 * @param values source of unique record and register values
 */
record WorkloadContext(
        String bootstrap,
        HistoryWriter history,
        String topic,
        List<TopicPartition> partitions,
        String group,
        AtomicInteger processes,
        AtomicLong values) {
    WorkloadContext {
        partitions = List.copyOf(partitions);
    }

    /** Creates an admin client with short timeouts. */
    BalsaAdmin admin() {
        return new BalsaAdmin(
                Map.of("bootstrap.servers", bootstrap, "request.timeout.ms", "2000", "default.api.timeout.ms", "4000"));
    }

    /** Returns the topic whose configs serve as registers. */
    String registerTopic() {
        return topic + "-registers";
    }
}
