package dev.balsa.client.fake;

import dev.balsa.client.TopicPartition;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.proto.v1.Reason;

/** A fault that a fake broker injects into one write. */
public sealed interface WriteFault {
    /** Writes and acknowledges. */
    record None() implements WriteFault {}

    /** Rejects without writing. */
    record Reject(Reason reason) implements WriteFault {}

    /** Writes, then returns an error with an unknown outcome. */
    record WriteAndFail(Reason reason) implements WriteFault {}

    /** Writes, then resets the stream before responding. */
    record WriteAndReset() implements WriteFault {}

    /** Breaks the stream without writing. */
    record Reset() implements WriteFault {}

    /** Writes but never responds; the stream stays open. */
    record DropResponse() implements WriteFault {}

    /** Neither writes nor responds; the stream stays open. */
    record DropRequest() implements WriteFault {}

    /** Chooses the fault for each write that reaches the leader. Called under the cluster's lock. */
    @FunctionalInterface
    interface Plan {
        WriteFault next(int brokerId, TopicPartition partition, RecordBatch batch);
    }

    static WriteFault none() {
        return new None();
    }
}
