/**
 * The consumer. Its state is confined to the application thread; a group member adds a heartbeat thread (package {@code
 * client.group}). A bounded amount of prefetched data waits in an inbox until the next {@code poll}.
 *
 * <ul>
 *   <li>{@code BalsaConsumer}: public API and wiring; {@code ConsumerEventLoop}: drives blocking
 *       calls
 *   <li>{@code Fetcher}: fetch requests and responses
 *   <li>{@code Assignment}, {@code AssignedPartition}, {@code BatchCursor}: per-partition positions and buffers
 *   <li>{@code Positions}, {@code OffsetSearch}, {@code OffsetLookups}: seeks and offset
 *       lookups
 *   <li>{@code TopicSelection}, {@code LocalPattern}, {@code TopicLookups}: subscriptions and topic listings
 *   <li>{@code Rebalancer}: assignment changes
 *   <li>{@code Committer}, {@code AutoCommit}, {@code CommittedOffsets}: group offsets
 * </ul>
 */
@NullMarked
package dev.balsa.client.consumer;

import org.jspecify.annotations.NullMarked;
