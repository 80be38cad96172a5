package dev.balsa.raft.runtime;

/** A monotonic time source, unrelated to wall-clock time. */
@FunctionalInterface
public interface MonotonicClock {
    long nanos();
}
