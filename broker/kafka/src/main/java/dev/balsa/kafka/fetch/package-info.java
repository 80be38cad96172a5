/** The requests that read partitions: Fetch, ListOffsets and OffsetForLeaderEpoch. */
@NullMarked
package dev.balsa.kafka.fetch;

import org.jspecify.annotations.NullMarked;
