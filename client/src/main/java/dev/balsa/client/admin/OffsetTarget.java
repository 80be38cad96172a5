package dev.balsa.client.admin;

import java.time.Duration;
import java.time.Instant;

/** The target of an offset reset. */
public sealed interface OffsetTarget {
    /** The log start offset. */
    record Earliest() implements OffsetTarget {}

    /** The end offset. */
    record Latest() implements OffsetTarget {}

    record Offset(long offset) implements OffsetTarget {}

    /** The first record at or after the given time. */
    record At(Instant time) implements OffsetTarget {}

    /** The first record no older than the given age. */
    record Ago(Duration age) implements OffsetTarget {}

    /** The committed offset plus a delta, which may be negative. */
    record ShiftBy(long records) implements OffsetTarget {}

    /** The committed offset, clamped to the log's range. */
    record Current() implements OffsetTarget {}
}
