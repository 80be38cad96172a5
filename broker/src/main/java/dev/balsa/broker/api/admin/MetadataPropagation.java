package dev.balsa.broker.api.admin;

import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.peer.PeerCalls;
import dev.balsa.proto.v1.GetMetadataRequest;
import dev.balsa.proto.v1.MetadataServiceGrpc;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.IntPredicate;

/** Waits until the other live brokers have applied the metadata that this one has. Thread-safe. */
public final class MetadataPropagation {
    private static final long MAX_WAIT_NANOS = TimeUnit.SECONDS.toNanos(2);
    private static final long POLL_INTERVAL_MS = 20;

    /** No topic has an empty name, which keeps the response small. */
    private static final GetMetadataRequest VERSION_REQUEST =
            GetMetadataRequest.newBuilder().addTopics("").build();

    private final int brokerId;
    private final MetadataSource metadata;
    private final IntPredicate isAlive;
    private final PeerCalls peers;
    private final ScheduledExecutorService timer;
    private final MonotonicClock clock;

    public MetadataPropagation(
            int brokerId,
            MetadataSource metadata,
            IntPredicate isAlive,
            PeerCalls peers,
            ScheduledExecutorService timer,
            MonotonicClock clock) {
        this.brokerId = brokerId;
        this.metadata = metadata;
        this.isAlive = isAlive;
        this.peers = peers;
        this.timer = timer;
        this.clock = clock;
    }

    /** Never fails: a broker that does not respond in time applies the change when it catches up. */
    public CompletableFuture<?> await(long timeoutNanos) {
        MetadataImage image = metadata.image();
        long deadlineNanos = clock.nanos() + Math.min(timeoutNanos / 2, MAX_WAIT_NANOS);
        List<CompletableFuture<Boolean>> brokers = new ArrayList<>();
        for (int id : image.brokers().keySet()) {
            if (id != brokerId && isAlive.test(id)) {
                brokers.add(new CompletableFuture<>());
                poll(id, image.version(), deadlineNanos, brokers.getLast());
            }
        }
        return Futures.all(brokers);
    }

    private void poll(int id, long version, long deadlineNanos, CompletableFuture<Boolean> applied) {
        var _ = peers.call(
                        id, MetadataServiceGrpc.getGetMetadataMethod(), VERSION_REQUEST, deadlineNanos - clock.nanos())
                .whenComplete((reached, _) -> {
                    boolean isApplied = reached != null && reached.getMetadataVersion() >= version;
                    if (isApplied || clock.nanos() - deadlineNanos >= 0 || timer.isShutdown()) {
                        applied.complete(isApplied);
                    } else {
                        var _ = timer.schedule(
                                () -> poll(id, version, deadlineNanos, applied),
                                POLL_INTERVAL_MS,
                                TimeUnit.MILLISECONDS);
                    }
                });
    }
}
