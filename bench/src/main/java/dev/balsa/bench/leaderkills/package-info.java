/**
 * Measures write unavailability after a broker is killed or frozen, with the same black-box method for Balsa and Kafka.
 */
@NullMarked
package dev.balsa.bench.leaderkills;

import org.jspecify.annotations.NullMarked;
