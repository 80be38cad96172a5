/**
 * Leader hints from local replicas and peers, independent of the transport. They may be stale, so Raft safety must
 * never depend on them.
 */
@NullMarked
package dev.balsa.broker.replication.leadership;

import org.jspecify.annotations.NullMarked;
