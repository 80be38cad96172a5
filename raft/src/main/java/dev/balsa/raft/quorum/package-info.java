/** Quorum arithmetic: pure functions over small arrays, independent of roles and messages. */
@NullMarked
package dev.balsa.raft.quorum;

import org.jspecify.annotations.NullMarked;
