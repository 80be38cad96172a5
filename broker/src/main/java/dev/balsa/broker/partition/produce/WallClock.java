package dev.balsa.broker.partition.produce;

/** Milliseconds since the Unix epoch. May jump, so use it for timestamps and never for durations. */
@FunctionalInterface
public interface WallClock {
    long millis();
}
