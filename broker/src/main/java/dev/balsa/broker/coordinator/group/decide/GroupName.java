package dev.balsa.broker.coordinator.group.decide;

import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.common.error.ErrorReason;
import java.nio.charset.StandardCharsets;

/** Validates group names: 1 to 249 bytes of UTF-8 without control characters. */
public final class GroupName {
    private GroupName() {}

    /** @throws FailureException {@code INVALID_GROUP_ID} */
    public static void check(String group) throws FailureException {
        int bytes = group.getBytes(StandardCharsets.UTF_8).length;
        boolean isPlain = group.codePoints().noneMatch(Character::isISOControl);
        if (bytes < 1 || bytes > GroupSettings.MAX_NAME_BYTES || !isPlain) {
            throw new FailureException(
                    ErrorReason.INVALID_GROUP_ID,
                    "invalid group name " + TopicName.quoted(group) + "; use 1 to " + GroupSettings.MAX_NAME_BYTES
                            + " bytes without control characters");
        }
    }
}
