package dev.balsa.broker.partition.produce;

import dev.balsa.broker.error.Failure;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/** Reads a partition's high watermark linearizably. Event loop only. */
@FunctionalInterface
public interface CommittedEnd {
    /** Calls one callback, normally after the entries appended so far have committed. */
    void read(long deadlineNanos, LongConsumer found, Consumer<Failure> failed);
}
