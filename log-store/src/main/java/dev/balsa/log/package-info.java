/**
 * Durable storage for Raft logs: all groups of a data directory share one write-ahead journal and its fsyncs.
 * Independent of elections, record formats and gRPC.
 */
@NullMarked
package dev.balsa.log;

import org.jspecify.annotations.NullMarked;
