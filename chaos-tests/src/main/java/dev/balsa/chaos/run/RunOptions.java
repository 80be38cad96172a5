package dev.balsa.chaos.run;

import dev.balsa.chaos.history.HistoryHeader;
import dev.balsa.chaos.lab.LabSettings;
import dev.balsa.chaos.plan.Plan;
import dev.balsa.chaos.plan.RunNames;
import dev.balsa.chaos.workload.LoadKind;
import dev.balsa.client.TopicPartition;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * The configuration of a chaos run.
 *
 * @param replay the command that reproduces the run
 * @param loads the client workloads
 * @param sendsPerSecond rate per producer
 * @param quietMs duration of traffic before the first fault
 * @param minimumActivity the thresholds below which the run is inconclusive
 */
public record RunOptions(
        String name,
        LabSettings lab,
        Plan plan,
        Set<LoadKind> loads,
        String replay,
        int partitions,
        double sendsPerSecond,
        long quietMs,
        HistoryHeader.MinimumActivity minimumActivity) {
    /** The topic, whose partitions are {@code chaos-0} and so on. */
    public static final String TOPIC = RunNames.PLANNED.topic();

    public static final String GROUP = RunNames.PLANNED.group();

    /** The idle workload then writes to each partition every ten seconds. */
    public static final int IDLE_PARTITIONS = 200;

    /** Returns the partitions that the idle workload gets if other workloads keep those of the main topic busy. */
    List<TopicPartition> idlePartitions(RunNames names) {
        return IntStream.range(0, loads.contains(LoadKind.IDLE) && loads.size() > 1 ? IDLE_PARTITIONS : 0)
                .mapToObj(number -> new TopicPartition(names.topic() + "-idle", number))
                .toList();
    }
}
