/** The log of one Raft replica. Other modules use it through {@code PartitionLog}. */
@NullMarked
package dev.balsa.log.replica;

import org.jspecify.annotations.NullMarked;
