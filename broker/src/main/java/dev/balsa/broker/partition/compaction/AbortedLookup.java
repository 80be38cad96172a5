package dev.balsa.broker.partition.compaction;

import dev.balsa.log.entry.StoredEntry;
import java.util.function.Predicate;

/** Finds the batches of aborted transactions in a replica's segments. Thread-safe. */
@FunctionalInterface
public interface AbortedLookup {
    /** Returns a test for the data entries of an offset range; {@code toOffset} is exclusive. */
    Predicate<StoredEntry> between(long fromOffset, long toOffset);
}
