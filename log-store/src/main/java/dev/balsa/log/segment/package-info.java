/**
 * Segment files of committed entries, written lazily and byte-identical on all replicas. Uncommitted direct-to-segment
 * writes may follow the last entry. Independent of the journal.
 */
@NullMarked
package dev.balsa.log.segment;

import org.jspecify.annotations.NullMarked;
