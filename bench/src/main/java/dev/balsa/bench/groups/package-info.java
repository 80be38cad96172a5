/**
 * The {@code bench/groups} benchmark: the overhead of idle Raft groups, with in-memory transport and no storage. Not
 * for use by brokers.
 */
@NullMarked
package dev.balsa.bench.groups;

import org.jspecify.annotations.NullMarked;
