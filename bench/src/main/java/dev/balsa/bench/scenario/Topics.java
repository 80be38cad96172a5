package dev.balsa.bench.scenario;

import dev.balsa.bench.cluster.Cluster;
import dev.balsa.bench.runner.Trial;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/** Many partitions, in topics of equal size. */
record Topics(List<String> names, int partitionsEach) {
    private static final int MAX_PARTITIONS_EACH = 1_000;

    /** Splits the partitions into at least two topics, rounding down. */
    static Topics of(int partitions) {
        int each = Math.clamp(partitions / 2, 1, MAX_PARTITIONS_EACH);
        return new Topics(
                IntStream.range(0, Math.max(2, partitions / each))
                        .mapToObj(i -> "t" + i)
                        .toList(),
                each);
    }

    /** Returns a topic that no order of elections favors. */
    String middle() {
        return names.get((names.size() - 1) / 2);
    }

    int partitions() {
        return names.size() * partitionsEach;
    }

    /** Creates them one after another, and reports the time until the last partition has a leader. */
    void create(Trial trial, Cluster cluster) throws Exception {
        trial.add("Partitions", partitions());
        trial.time("Creating the partitions", () -> {
            for (String name : names) {
                cluster.createTopic(name, partitionsEach, Map.of());
            }
        });
    }
}
