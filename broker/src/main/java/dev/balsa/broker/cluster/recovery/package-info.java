/**
 * Restores Raft groups that have permanently lost the majority of their voters: fences the lost data directories, then
 * makes the most complete surviving replica the only voter. See {@code docs/internals/recovery.md}.
 */
@NullMarked
package dev.balsa.broker.cluster.recovery;

import org.jspecify.annotations.NullMarked;
