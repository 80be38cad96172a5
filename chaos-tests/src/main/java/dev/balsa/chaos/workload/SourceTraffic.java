package dev.balsa.chaos.workload;

import com.google.protobuf.ByteString;
import dev.balsa.client.TopicPartition;
import dev.balsa.mirror.Source;
import dev.balsa.proto.v1.Record;
import dev.balsa.proto.v1.TimestampType;
import dev.balsa.simulation.engine.Randomness;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.ToLongFunction;

/** The applications, the cleaner and the failures of a {@link ModelCluster}, in random steps. */
final class SourceTraffic {
    /** Expires, and gains a partition. One partition starts above 2^32. */
    static final String INPUT = "mirrored-input";

    /** Compacted, with gaps that no single batch can span. */
    static final String TABLE = "mirrored-table";

    /** Has LogAppendTime, and is created while the mirror runs. */
    static final String OUTPUT = "mirrored-output";

    static final String READERS = "mirrored-readers";
    static final String WORKERS = "mirrored-workers";
    static final int INPUT_PARTITIONS = 2;

    private static final String PROCESSOR = "mirrored-processor";
    private static final TopicPartition TABLE_0 = new TopicPartition(TABLE, 0);
    private static final int KEYS = 12;

    private final ModelCluster cluster;
    private final Randomness random;

    /** The remaining steps of each producer's transaction. Only the first producer commits offsets. */
    private final List<Deque<Runnable>> transactions = List.of(new ArrayDeque<>(), new ArrayDeque<>());

    private int records;
    private boolean isStopped;

    SourceTraffic(ModelCluster cluster, Randomness random, boolean hasShareGroup) {
        this.cluster = cluster;
        this.random = random;
        cluster.createTopic(INPUT, INPUT_PARTITIONS, Map.of("segment.ms", "2000"));
        cluster.createTopic(
                TABLE,
                1,
                Map.of(
                        "cleanup.policy",
                        "compact",
                        "segment.ms",
                        "1500",
                        "min.cleanable.dirty.ratio",
                        "0.01",
                        "delete.retention.ms",
                        random.pick(List.of("4000", "86400000"))));
        for (ModelLog log : List.of(cluster.topic(INPUT).logs().getLast(), cluster.log(TABLE_0))) {
            log.skip(random.between(1L << 32, 1L << 34));
            log.deleteBefore(log.endOffset());
        }
        cluster.group(READERS).assignedTopics().add(INPUT);
        if (hasShareGroup) {
            cluster.createShareGroup(WORKERS);
            consume(WORKERS);
        }
        for (int i = random.between(0, 30); i > 0; i--) {
            produce();
        }
        cluster.log(TABLE_0).compact(Long.MAX_VALUE);
    }

    /** Takes one step of the applications. */
    void step() {
        if (isStopped || cluster.isDown()) {
            return;
        }
        produce();
        int producer = random.between(0, 1);
        Deque<Runnable> steps = transactions.get(producer);
        if (steps.isEmpty()) {
            planTransaction(producer, steps);
        }
        for (int i = random.between(1, 4); i > 0 && !steps.isEmpty(); i--) {
            steps.remove().run();
        }
        consume(cluster.groups.containsKey(WORKERS) && random.chance(0.2) ? WORKERS : READERS);
        switch (random.between(0, 40)) {
            case 0 -> cluster.log(TABLE_0).skip(Integer.MAX_VALUE * random.between(1L, 2L) + random.between(-3, 3));
            case 1 ->
                cluster.topic(INPUT).options().put("max.message.bytes", Integer.toString(random.between(1_024, 4_096)));
            case 2 -> {
                if (cluster.partitions(INPUT).size() == INPUT_PARTITIONS) {
                    cluster.topic(INPUT).logs().add(new ModelLog());
                }
            }
            case 3, 4 -> {
                if (!cluster.topics.containsKey(OUTPUT)) {
                    cluster.createTopic(OUTPUT, 1, Map.of("message.timestamp.type", "LogAppendTime"));
                }
            }
            default -> {}
        }
    }

    /** Applies retention and compaction, but keeps the input's records and the tombstones from these offsets on. */
    void clean(ToLongFunction<TopicPartition> keptOffsets) {
        if (!isStopped) {
            TopicPartition partition = random.pick(cluster.partitions(INPUT));
            ModelLog log = cluster.log(partition);
            long offset = random.chance(0.15) ? log.endOffset() : log.startOffset() + random.between(0, 10);
            log.deleteBefore(Math.min(offset, keptOffsets.applyAsLong(partition)));
            cluster.log(TABLE_0).compact(keptOffsets.applyAsLong(TABLE_0));
        }
    }

    /** Ends the previous failure, and may begin another. */
    void disturb() {
        heal();
        ModelLog log = cluster.log(random.pick(cluster.partitions()));
        switch (random.between(0, 7)) {
            case 0 -> cluster.setDown(true);
            case 1, 2 -> log.setStalled(true);
            case 3, 4 -> log.elect(log.endOffset());
            default -> {}
        }
    }

    void heal() {
        cluster.setDown(false);
        cluster.partitions().forEach(partition -> cluster.log(partition).setStalled(false));
    }

    /** Shuts the applications down, which end their transactions and leave their groups. */
    void stop() {
        isStopped = true;
        for (Deque<Runnable> steps : transactions) {
            steps.forEach(Runnable::run);
            steps.clear();
        }
        cluster.group(READERS).assignedTopics().clear();
    }

    private void produce() {
        TopicPartition partition = random.pick(cluster.partitions());
        for (int i = random.between(0, 4); i > 0; i--) {
            cluster.log(partition).append(record(partition));
        }
    }

    private void consume(String group) {
        TopicPartition partition = random.pick(cluster.partitions(INPUT));
        cluster.commit(group, partition, nextPosition(group, partition), Map.of());
    }

    private long nextPosition(String group, TopicPartition partition) {
        Source.Position previous = cluster.group(group).positions().get(partition);
        ModelLog log = cluster.log(partition);
        return random.between(
                Math.max(log.startOffset(), previous == null ? 0 : previous.offset()), log.stableOffset());
    }

    /** As in Kafka, the markers and the offset take effect one by one, in any order. */
    private void planTransaction(int producer, Deque<Runnable> steps) {
        boolean commits = random.chance(0.65);
        Map<TopicPartition, Long> outputs = new TreeMap<>();
        List<Runnable> markers = new ArrayList<>();
        for (TopicPartition partition : cluster.partitions()) {
            if (random.chance(0.5)) {
                ModelLog log = cluster.log(partition);
                steps.add(() -> {
                    for (int i = random.between(0, 3); i > 0; i--) {
                        log.appendInTransaction(producer, record(partition));
                        outputs.put(partition, log.endOffset());
                    }
                });
                markers.add(() -> log.endTransaction(producer, commits));
            }
        }
        if (producer == 0) {
            TopicPartition input = random.pick(cluster.partitions(INPUT));
            long offset = nextPosition(PROCESSOR, input);
            steps.add(() -> cluster.group(PROCESSOR).pending().add(input));
            markers.add(() -> {
                cluster.group(PROCESSOR).pending().clear();
                if (commits) {
                    cluster.commit(PROCESSOR, input, offset, outputs);
                }
            });
        }
        random.shuffle(markers);
        steps.addAll(markers);
    }

    private Record.Builder record(TopicPartition partition) {
        records++;
        Record.Builder record = ModelLog.record(
                partition.equals(TABLE_0) || random.chance(0.5) ? "key-" + random.between(1, KEYS) : null,
                random.chance(0.15)
                        ? null
                        : ("value-" + records).repeat(random.chance(0.02) ? 300 : random.between(0, 5)));
        if (random.chance(0.2)) {
            record.addHeadersBuilder().setKey("trace").setValue(ByteString.copyFromUtf8("span-" + records));
            record.addHeadersBuilder().setKey("trace").setNullValue(true);
        }
        if (partition.topic().equals(OUTPUT) && random.chance(0.9)) {
            return record.setTimestampType(TimestampType.TIMESTAMP_TYPE_LOG_APPEND_TIME)
                    .setTimestampMs(record.getTimestampMs() + records / 3);
        }
        return record.setTimestampMs(
                random.chance(0.05) ? -1 : record.getTimestampMs() + records + random.between(-20, 20));
    }
}
