/**
 * Partition replicas: offset assignment, producer deduplication, acknowledgements and reads up to the high watermark.
 * Does not depend on gRPC, metadata or other Raft groups.
 */
@NullMarked
package dev.balsa.broker.partition;

import org.jspecify.annotations.NullMarked;
