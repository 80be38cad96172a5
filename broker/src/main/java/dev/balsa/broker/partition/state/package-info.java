/**
 * The epochs and sequence numbers of idempotent producers and their open and aborted transactions, derived from
 * committed entries, with their checkpoints and snapshots.
 */
@NullMarked
package dev.balsa.broker.partition.state;

import org.jspecify.annotations.NullMarked;
