package dev.balsa.chaos.workload;

import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.HistoryRecorder;
import dev.balsa.chaos.history.Request;
import dev.balsa.client.TopicPartition;
import dev.balsa.simulation.engine.Randomness;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/**
 * State shared by all clients of a run. Thread-safe if the history is.
 *
 * @param topic the main topic, and the prefix of other topic names
 * @param group the main consumer group, and the prefix of other group ids
 * @param processes source of process numbers
 * @param values source of unique record and register values
 */
public record WorkloadContext(
        HistoryRecorder history,
        String topic,
        List<TopicPartition> partitions,
        String group,
        AtomicInteger processes,
        AtomicLong values,
        InputPositions inputs,
        Rollbacks rollbacks,
        Coverage coverage) {
    public WorkloadContext {
        partitions = List.copyOf(partitions);
    }

    public static WorkloadContext of(HistoryRecorder history, String topic, int partitionCount, String group) {
        return of(history, topic, partitionCount, group, new Coverage());
    }

    public static WorkloadContext of(
            HistoryRecorder history, String topic, int partitionCount, String group, Coverage coverage) {
        Rollbacks rollbacks = new Rollbacks();
        List<TopicPartition> partitions = IntStream.range(0, partitionCount)
                .mapToObj(number -> new TopicPartition(topic, number))
                .toList();
        return new WorkloadContext(
                history,
                topic,
                partitions,
                group,
                new AtomicInteger(),
                new AtomicLong(1),
                new InputPositions(rollbacks),
                rollbacks,
                coverage);
    }

    /** @param others at least one; the first names the topic */
    public WorkloadContext withPartitions(List<TopicPartition> others) {
        return new WorkloadContext(
                history, others.getFirst().topic(), others, group, processes, values, inputs, rollbacks, coverage);
    }

    /** Returns the context of another topic of the same run. */
    public WorkloadContext withTopic(String name, int partitionCount) {
        return withPartitions(of(history, name, partitionCount, group).partitions());
    }

    /** Returns a context for records that the history does not list, whose values may therefore repeat others. */
    WorkloadContext withOwnValues() {
        return new WorkloadContext(
                history, topic, partitions, group, processes, new AtomicLong(1), inputs, rollbacks, coverage);
    }

    WorkloadContext withHistory(HistoryRecorder recorder) {
        return new WorkloadContext(recorder, topic, partitions, group, processes, values, inputs, rollbacks, coverage);
    }

    /** Records an invocation; call before sending the request. */
    PendingOperation invoke(int process, Request request) {
        return new PendingOperation(history, process, history.invoked(process, request), request);
    }

    /** Records that a process has assigned itself all partitions. */
    void recordAssignment(int process) {
        history.event(new HistoryEvent.Assigned(
                process, partitions.stream().map(TopicPartition::toString).toList()));
    }

    /** Returns the partitions round-robin. */
    TopicPartition partition(int iteration) {
        return partitions.get(iteration % partitions.size());
    }

    /** Returns 1 to {@code max} different partitions in random order. */
    List<TopicPartition> somePartitions(Randomness random, int max) {
        List<TopicPartition> shuffled = new ArrayList<>(partitions);
        random.shuffle(shuffled);
        return shuffled.subList(0, random.between(1, Math.min(max, shuffled.size())));
    }

    long[] nextValues(int count) {
        return LongStream.generate(values::getAndIncrement).limit(count).toArray();
    }

    /** Returns the topic whose configs serve as registers. */
    String registerTopic() {
        return topic + "-registers";
    }
}
