package dev.balsa.client.admin;

import dev.balsa.client.TopicPartition;
import java.util.OptionalLong;

/**
 * The result of an offset reset or dry run for one partition.
 *
 * @param oldOffset empty if no offset was committed
 * @param problem the error message; empty on success
 */
public record OffsetChange(
        TopicPartition partition,
        OptionalLong oldOffset,
        long newOffset,
        long logStartOffset,
        long highWatermark,
        String problem) {}
