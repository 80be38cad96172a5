/**
 * This broker's session with the controller: registration, heartbeats and peer liveness. Independent of the RPC
 * transport.
 */
@NullMarked
package dev.balsa.broker.cluster.session;

import org.jspecify.annotations.NullMarked;
