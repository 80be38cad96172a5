package dev.balsa.log;

import java.nio.file.Path;

/**
 * A once-durable range of a segment that is now unreadable. It is never truncated; reads fail until it is repaired from
 * a peer.
 *
 * @param position first corrupt byte
 * @param endPosition end of the range, exclusive
 * @param firstIndex first unreadable entry
 * @param lastIndex last unreadable entry
 */
public record CorruptRange(Path file, long position, long endPosition, long firstIndex, long lastIndex, String cause) {}
