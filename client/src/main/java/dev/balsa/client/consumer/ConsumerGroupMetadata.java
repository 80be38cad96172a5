package dev.balsa.client.consumer;

import java.util.Optional;

/**
 * A consumer's identity in its group. After the consumer has lost its membership, this remains the lost identity until
 * it has rejoined, so that the coordinator rejects offsets that a transaction sends in its name.
 *
 * @param memberId empty before joining
 * @param memberEpoch 0 before joining; increases with every assignment change
 * @param groupInstanceId present for static members
 */
public record ConsumerGroupMetadata(
        String groupId, String memberId, long memberEpoch, Optional<String> groupInstanceId) {
    /** Returns the member epoch under Kafka's name, capped at {@link Integer#MAX_VALUE}; -1 before joining. */
    public int generationId() {
        return memberEpoch == 0 ? -1 : (int) Math.min(Integer.MAX_VALUE, memberEpoch);
    }
}
