/**
 * The transaction coordinator: decides the outcome of transactions, times them out, and has their markers written.
 * See docs/internals/transactions.md.
 */
@NullMarked
package dev.balsa.broker.coordinator.transaction;

import org.jspecify.annotations.NullMarked;
