package dev.balsa.chaos.check;

/** Counts the checkers' units of work, so that a test can verify linear complexity without a clock. */
final class StepCounter {
    private long count;

    void add(long more) {
        count += more;
    }

    long count() {
        return count;
    }
}
