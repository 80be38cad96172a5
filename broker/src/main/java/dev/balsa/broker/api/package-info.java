/**
 * The application layer: all client request logic, independent of any transport. A front end (such as gRPC) decodes a
 * request, calls one of the {@code *Api} classes with a {@link dev.balsa.broker.api.RequestContext}, and encodes
 * the result. Queues and backups have their APIs in their own packages, under the same rules.
 *
 * <p>API methods are thread-safe and never block. One that returns a future never throws: it fails the future with a
 * {@link dev.balsa.broker.error.FailureException}, or reports errors per partition. Futures may complete on a Raft
 * event loop, so dependent stages must not block.
 *
 * <p>A request that another broker has to serve fails with {@code NOT_LEADER} or {@code NOT_COORDINATOR} and
 * names that broker. The front end chooses between forwarding the request and returning the error.
 */
@NullMarked
package dev.balsa.broker.api;

import org.jspecify.annotations.NullMarked;
