package dev.balsa.bench.density;

import java.io.IOException;
import java.util.List;
import java.util.stream.IntStream;

/** The topics of one run. */
record Topics(List<String> names, int partitionsEach) {
    private static final int MAX_PARTITIONS_EACH = 1_000;

    /** Splits the partitions into at least two topics, rounding down. */
    static Topics of(int partitions) {
        int each = Math.min(MAX_PARTITIONS_EACH, partitions / 2);
        return new Topics(
                IntStream.range(0, partitions / each).mapToObj(i -> "t" + i).toList(), each);
    }

    int partitions() {
        return names.size() * partitionsEach;
    }

    /** Creates them one after another and returns the seconds until the last partition has a leader. */
    double create(Subject subject) throws IOException {
        long startNanos = System.nanoTime();
        for (String name : names) {
            subject.createTopic(name, partitionsEach);
        }
        return (System.nanoTime() - startNanos) / 1e9;
    }
}
