package dev.balsa.client.admin;

import java.util.List;

/**
 * The origin of a topic that {@code balsa mirror} copies or has copied.
 *
 * @param promotedAtMs when the topic became writable, in milliseconds since the epoch; 0 while it is read-only
 * @param promotedEndOffsets by partition, the end offset at the promotion, or -1 if the partition was unavailable then;
 *     empty before the promotion
 */
public record MirrorDescription(String sourceClusterId, long promotedAtMs, List<Long> promotedEndOffsets) {
    /** Copies the list. */
    public MirrorDescription {
        promotedEndOffsets = List.copyOf(promotedEndOffsets);
    }
}
