/**
 * The state that a partition's replicas derive from committed entries, with its storage and its snapshots. It consists
 * of {@linkplain dev.balsa.broker.partition.state.StateSection sections}. Those of the core are here: producers with
 * their transactions, and compaction.
 */
@NullMarked
package dev.balsa.broker.partition.state;

import org.jspecify.annotations.NullMarked;
