/**
 * Health checks. {@link dev.balsa.broker.cluster.health.HealthChecker} requests a report from the
 * {@link dev.balsa.broker.cluster.health.BrokerInspector} of every broker and compares the reports with the metadata.
 * Nothing is cached, and missing evidence counts as a problem. All that is not about replication, reachability, disks
 * or clocks is a registered {@link dev.balsa.broker.cluster.health.HealthCheck}.
 */
@NullMarked
package dev.balsa.broker.cluster.health;

import org.jspecify.annotations.NullMarked;
