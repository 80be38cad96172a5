/**
 * Monitors and reports full disks and corruption, and repairs corrupt ranges from other replicas. The {@code raft}
 * module decides how a replica behaves on a degraded disk.
 */
@NullMarked
package dev.balsa.broker.disk;

import org.jspecify.annotations.NullMarked;
