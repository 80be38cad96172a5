package dev.balsa.client.producer;

import dev.balsa.proto.v1.AckLevel;

/** The durability that a record has reached when the broker acknowledges it. */
public enum Acks {
    /** {@code acks=0}: the broker accepted the request. There is no guarantee and no offset. */
    NONE,
    /** {@code acks=1}: on the leader's disk, or committed. Lost if the leader changes before replicating it. */
    LEADER,
    /** {@code acks=all}: durable on a majority and committed. */
    QUORUM;

    static Acks ofOption(String text) {
        return switch (text) {
            case "0" -> NONE;
            case "1" -> LEADER;
            default -> QUORUM;
        };
    }

    static Acks of(AckLevel level) {
        return switch (level) {
            case ACK_LEVEL_NONE -> NONE;
            case ACK_LEVEL_LEADER -> LEADER;
            case ACK_LEVEL_QUORUM -> QUORUM;
            // Assume no guarantee if the broker reports none.
            case ACK_LEVEL_UNSPECIFIED, UNRECOGNIZED -> NONE;
        };
    }

    AckLevel toProto() {
        return switch (this) {
            case NONE -> AckLevel.ACK_LEVEL_NONE;
            case LEADER -> AckLevel.ACK_LEVEL_LEADER;
            case QUORUM -> AckLevel.ACK_LEVEL_QUORUM;
        };
    }
}
