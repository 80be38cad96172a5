/**
 * Copy-avoiding transport code shared by clients and brokers.
 *
 * <p>Depends on gRPC's Netty transport and protobuf, but not on message contents. Users of the generated types alone do
 * not need Netty.
 */
@NullMarked
package dev.balsa.common.net;

import org.jspecify.annotations.NullMarked;
