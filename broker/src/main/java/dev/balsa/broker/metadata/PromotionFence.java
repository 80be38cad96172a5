package dev.balsa.broker.metadata;

import dev.balsa.broker.error.FailureException;
import dev.balsa.common.error.ErrorReason;

/**
 * Keeps a mirror's late change of an ACL, quota or group option from following a promotion, after which the setting may
 * belong to this cluster.
 */
public final class PromotionFence {
    private PromotionFence() {}

    /** Returns a fingerprint of the promoted topics. */
    public static String token(MetadataImage image) {
        return Long.toHexString(image.topics().values().stream()
                .filter(topic -> topic.mirror() != null && !topic.isMirror())
                .mapToLong(topic ->
                        topic.id().getMostSignificantBits() ^ topic.id().getLeastSignificantBits())
                .sum());
    }

    /** @param token empty unless the request comes from a mirror */
    public static void check(MetadataImage image, String token) throws FailureException {
        if (!token.isEmpty() && !token.equals(token(image))) {
            throw new FailureException(
                    ErrorReason.NOT_A_MIRROR, "the promoted topics have changed meanwhile; list the mirrors again");
        }
    }
}
