/**
 * Queues: consumers receive and acknowledge single records, and share a partition (KIP-932).
 *
 * <p>{@code state} is the feature's section of a partition's state, {@code leader} its replica component, and {@code
 * api} serves clients and other brokers. This package has the health check and the metrics. The design is in {@code
 * docs/internals/queues.md}.
 */
@NullMarked
package dev.balsa.broker.queue;

import org.jspecify.annotations.NullMarked;
