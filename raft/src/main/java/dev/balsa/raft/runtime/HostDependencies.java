package dev.balsa.raft.runtime;

import dev.balsa.raft.RaftGroupId;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.random.RandomGenerator;

/**
 * The external dependencies of a host.
 *
 * @param random supplies a separate generator for each group
 * @param blockingIo runs blocking segment and snapshot I/O; may throw {@link
 *     java.util.concurrent.RejectedExecutionException}
 */
public record HostDependencies(
        LogStore store,
        PeerTransport transport,
        MonotonicClock clock,
        Function<RaftGroupId, RandomGenerator> random,
        Executor blockingIo,
        HostFailureListener failures,
        CatchUpThrottle throttle) {}
