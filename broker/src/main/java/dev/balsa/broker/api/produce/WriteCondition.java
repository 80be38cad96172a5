package dev.balsa.broker.api.produce;

import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.partition.produce.Acks;
import java.util.OptionalLong;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The state that a partition must have for a write to be appended.
 *
 * @param endOffset the offset that the first record must get, or empty for any
 * @param topicId null for any topic of that name
 * @param isMirror whether the topic must be a mirror, as only the writes of a mirror process require
 */
public record WriteCondition(
        OptionalLong endOffset, @Nullable UUID topicId, boolean isMirror) {
    public static final WriteCondition NONE = new WriteCondition(OptionalLong.empty(), null, false);

    void validate(Acks acks) throws FailureException {
        if (isMirror && (endOffset.isEmpty() || topicId == null)) {
            throw FailureException.invalid("a mirror write must be conditional; set expected_end_offset and topic_id");
        }
        if (endOffset.orElse(0) < 0) {
            throw FailureException.invalid(
                    "expected_end_offset is " + endOffset.getAsLong() + "; use 0 for a new partition, or omit it");
        }
        if (endOffset.isPresent() && acks != Acks.QUORUM) {
            throw FailureException.invalid("a conditional append needs acks=all, so that no failover gives its offset"
                    + " to another writer; set acks to QUORUM");
        }
    }
}
