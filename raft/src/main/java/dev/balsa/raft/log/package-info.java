/**
 * Entries, hard state and the core's view of the log. Entries are opaque bytes with an index and a term. This package
 * must not interpret record offsets or use files or threads.
 */
@NullMarked
package dev.balsa.raft.log;

import org.jspecify.annotations.NullMarked;
