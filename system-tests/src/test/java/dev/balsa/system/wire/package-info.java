/**
 * Sends the same requests of Kafka's protocol to Balsa and to Kafka, and compares the whole responses. {@code
 * system-tests/differential} starts it. Each seed runs one sequence of every kind, under names of its own.
 */
package dev.balsa.system.wire;
