/**
 * Runs the same call sequences on Balsa and on Kafka and compares the results.
 * {@code system-tests/differential} starts it.
 *
 * <p>Each system is driven by its own Java client. The calls are written once, in {@code KafkaProgram}; the Balsa
 * version is that source with the class names that the porting guide lists.
 */
package dev.balsa.system.differential;
