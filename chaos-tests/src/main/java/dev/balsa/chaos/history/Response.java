package dev.balsa.chaos.history;

import com.google.gson.annotations.SerializedName;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The response to a successful operation. Lists, maps and arrays are not copied and must not be modified. */
public sealed interface Response {
    /** Sentinel for an unknown term or offset. */
    long NONE = -1;

    /** The empty response to a request that only succeeds or fails. */
    record Done() implements Response {}

    /**
     * The response to a send.
     *
     * @param reached the acks level reached, which may exceed the requested one
     * @param term the responding leader's term, or {@link #NONE}
     * @param offsets one per record; empty if not reported, as with acks=0
     */
    record Sent(
            AckLevel reached,
            @IfAbsent("-1") long term,
            @IfAbsent("[]") long[] offsets) implements Response {}

    /** The response to a poll. A partition may occur more than once. */
    record Polled(List<Batch> batches) implements Response {}

    /**
     * Records of one partition in delivery order.
     *
     * @param values the record values; {@link #FOREIGN} for content that was never sent
     * @param highWatermark the reported offset after the last committed record, or {@link #NONE}
     */
    record Batch(
            @SerializedName("k") String partition,
            @SerializedName("hw") @IfAbsent("-1") long highWatermark,
            @IfAbsent("[]") long[] offsets,
            @SerializedName("v") @IfAbsent("[]") long[] values) {
        public static final long FOREIGN = Long.MIN_VALUE;
    }

    /** A group's committed offsets. Partitions without one are omitted. */
    record Offsets(Map<String, Long> offsets) implements Response {}

    /** A group's current assignment. */
    record Owned(List<Request.Ownership> owners) implements Response {}

    /** A partition's end offset or last stable offset. */
    record EndOffset(@SerializedName("end") long offset) implements Response {}

    /**
     * The response to a register read.
     *
     * @param value null if the register was never set
     */
    record Value(@SerializedName("v") @Nullable Long value) implements Response {}
}
