/**
 * What the transaction coordinator and the participants of a transaction, which are partitions and group coordinators,
 * know of each other. Contains no state and no networking.
 */
@NullMarked
package dev.balsa.broker.transaction;

import org.jspecify.annotations.NullMarked;
