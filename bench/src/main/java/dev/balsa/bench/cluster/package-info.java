/** One driver for the brokers of each system, one adapter for each client, and the load that probes availability. */
@NullMarked
package dev.balsa.bench.cluster;

import org.jspecify.annotations.NullMarked;
