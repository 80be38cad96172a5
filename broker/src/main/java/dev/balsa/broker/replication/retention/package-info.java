/**
 * Log retention, shared by data partitions and the state machine runtime. The leader replicates segment rolls and log
 * start changes as control entries, and each replica pins the segments it still needs. Only the log store touches
 * files, after the entries commit.
 */
@NullMarked
package dev.balsa.broker.replication.retention;

import org.jspecify.annotations.NullMarked;
