/**
 * Persists state derived from the logs, to shorten replay after a restart. Contains all RocksDB access. Must never hold
 * the only copy of any data.
 */
@NullMarked
package dev.balsa.broker.replication.store;

import org.jspecify.annotations.NullMarked;
