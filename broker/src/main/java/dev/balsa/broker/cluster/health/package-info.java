/**
 * Health checks. {@link dev.balsa.broker.cluster.health.HealthChecker} requests a report from the
 * {@link dev.balsa.broker.cluster.health.BrokerInspector} of every broker and compares the reports with the metadata.
 * Nothing is cached, and missing evidence counts as a problem.
 */
@NullMarked
package dev.balsa.broker.cluster.health;

import org.jspecify.annotations.NullMarked;
