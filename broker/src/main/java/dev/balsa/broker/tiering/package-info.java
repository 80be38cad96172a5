/**
 * Tiered storage (KIP-405): the leader of a partition uploads its closed segments to the object store, and all replicas
 * then delete their copies and read those records from the store.
 *
 * <p>{@link dev.balsa.broker.tiering.TieringSection} is the feature's section of a partition's state, and {@link
 * dev.balsa.broker.tiering.ReplicaTiering} its replica component. The design is in {@code
 * docs/internals/tiered-storage.md}.
 */
@NullMarked
package dev.balsa.broker.tiering;

import org.jspecify.annotations.NullMarked;
