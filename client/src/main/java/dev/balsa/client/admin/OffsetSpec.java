package dev.balsa.client.admin;

/** Selects the offset to look up in a partition. */
public sealed interface OffsetSpec {
    /** The log start offset. */
    record Earliest() implements OffsetSpec {}

    /** The end offset, which exceeds that of every record acknowledged before the request. */
    record Latest() implements OffsetSpec {}

    /**
     * The offset of the first record at or after a timestamp.
     *
     * @param timestampMs epoch milliseconds
     */
    record Timestamp(long timestampMs) implements OffsetSpec {}
}
