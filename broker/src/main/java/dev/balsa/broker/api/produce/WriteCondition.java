package dev.balsa.broker.api.produce;

import dev.balsa.broker.api.Failures;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.FeatureLevel;
import dev.balsa.broker.partition.produce.Acks;
import dev.balsa.common.error.ErrorReason;
import java.util.OptionalLong;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The state that a partition must have for a write to be appended.
 *
 * @param endOffset the offset that the first record must get, or empty for any
 * @param topicId null for any topic of that name
 */
public record WriteCondition(
        OptionalLong endOffset, @Nullable UUID topicId) {
    public static final WriteCondition NONE = new WriteCondition(OptionalLong.empty(), null);

    /** Must precede forwarding, since a broker of an earlier version would ignore the condition. */
    void validate(Acks acks, int featureLevel) throws FailureException {
        if (endOffset.orElse(0) < 0) {
            throw Failures.invalid("expected_end_offset is " + endOffset.getAsLong()
                            + "; use 0 for a new partition, or omit it")
                    .toException();
        }
        if (endOffset.isPresent() && acks != Acks.QUORUM) {
            throw Failures.invalid("a conditional append needs acks=all, so that no failover gives its offset"
                            + " to another writer; set acks to QUORUM")
                    .toException();
        }
        if (featureLevel < FeatureLevel.CONDITIONAL_APPEND && !equals(NONE)) {
            throw featureLevel == FeatureLevel.UNSET
                    ? Failures.noLeader("this broker has not loaded the metadata yet")
                            .toException()
                    : Failure.of(
                                    ErrorReason.UNSUPPORTED_VERSION,
                                    "a conditional append needs feature level " + FeatureLevel.CONDITIONAL_APPEND
                                            + "; upgrade every broker and run `balsa cluster features --upgrade`")
                            .toException();
        }
    }
}
