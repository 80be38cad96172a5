/**
 * The producer. Application threads serialize, partition and append records. One sender thread handles sequence
 * numbers, streams, retries, timeouts and callbacks.
 *
 * <ul>
 *   <li>{@code BalsaProducer}: public API
 *   <li>{@code BatchAccumulator}, {@code PartitionBuffer}, {@code MemoryBudget}: state shared between threads
 *   <li>{@code Sender}: the event loop; {@code PartitionSender}: ordering and retries; {@code BrokerSender}, {@code
 *       ProduceStream}: one broker's stream
 *   <li>{@code TransactionState}: shared between threads; {@code TransactionCalls}: its application side; {@code
 *       TransactionSender}: its requests to coordinators
 * </ul>
 *
 * <p>The sender never blocks on a broker, so a dead or slow one delays only its own partitions.
 */
@NullMarked
package dev.balsa.client.producer;

import org.jspecify.annotations.NullMarked;
