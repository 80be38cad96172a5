/**
 * Durable storage for Raft logs: all groups of a data directory share one write-ahead journal and its fsyncs.
 * Independent of elections, record formats and gRPC.
 *
 * <p>This package is the interface, together with {@code entry} and {@code io}; the other subpackages implement it.
 *
 * <ol>
 *   <li>{@link Provisioning} formats the data directories, and {@link DirectorySet} locks them.
 *   <li>{@link LogDirectories} recovers them, and creates, finds and drops logs.
 *   <li>{@link LogDirectory} reports the health and statistics of one directory.
 *   <li>{@link PartitionLog} is the log of one replica, and {@link CompactedLog} its compacted prefix.
 * </ol>
 */
@NullMarked
package dev.balsa.log;

import org.jspecify.annotations.NullMarked;
