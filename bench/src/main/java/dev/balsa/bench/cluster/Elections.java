package dev.balsa.bench.cluster;

import dev.balsa.bench.runner.Trial;

/** Counts of elections. Kafka's controller appoints leaders, so each of its leader changes is one won election. */
public record Elections(long won, long lost) {
    public Elections since(Elections before) {
        return new Elections(won - before.won, lost - before.lost);
    }

    /** Adds both counts as metrics of this period. */
    public void addTo(Trial trial, String period) {
        trial.add(period + ": elections held", (double) (won + lost));
        trial.add(period + ": leader changes", (double) won);
    }
}
