/**
 * The client side of the consumer group protocol.
 *
 * <ul>
 *   <li>{@code CoordinatorCache}, {@code CoordinatorFinder}, {@code CoordinatorCalls}: coordinator discovery and
 *       request routing
 *   <li>{@code GroupMember}: the heartbeat thread; {@code Membership}: its state machine
 * </ul>
 *
 * <p>Records, positions and callbacks belong to the application thread, which applies and acknowledges each {@code
 * MembershipView}.
 */
@NullMarked
package dev.balsa.client.group;

import org.jspecify.annotations.NullMarked;
