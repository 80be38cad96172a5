/**
 * Client networking: channels, the metadata cache, unary RPCs, errors and backoff.
 *
 * <p>gRPC callbacks run on network threads or in a {@link dev.balsa.client.net.SocketLoop}. They only post tasks to the
 * {@link dev.balsa.client.net.Inbox} of the thread that owns the client's state.
 */
@NullMarked
package dev.balsa.client.net;

import org.jspecify.annotations.NullMarked;
