package dev.balsa.broker.api.produce;

import dev.balsa.broker.api.Failures;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.limit.FairShares;
import dev.balsa.broker.replication.ControllerLink;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.raft.ReplicaId;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Allocates producer ids from blocks reserved at the controller. A restart discards the rest of a block. */
public final class ProducerIdBlocks implements ProducerIds {
    private static final int MAX_WAITING = 10_000;

    private record Waiter(String owner, CompletableFuture<Long> id) {}

    private final ControllerLink controller;
    private final ReplicaId self;
    private final ArrayDeque<Waiter> waiting = new ArrayDeque<>();
    private final FairShares waitingShares = new FairShares();
    private long nextId;
    private long endId;
    private boolean requestInFlight;

    public ProducerIdBlocks(ControllerLink controller, ReplicaId self) {
        this.controller = controller;
        this.self = self;
    }

    @Override
    public CompletableFuture<Long> next() {
        return next(FairShares.ANONYMOUS);
    }

    @Override
    public CompletableFuture<Long> next(String owner) {
        CompletableFuture<Long> id = new CompletableFuture<>();
        synchronized (this) {
            if (nextId < endId) {
                return CompletableFuture.completedFuture(nextId++);
            }
            if (waiting.size() >= MAX_WAITING) {
                return Futures.failed(
                        Failures.throttled(MAX_WAITING + " producers are waiting for an id; try again in a moment")
                                .withRetryAfterMs(200));
            }
            if (!waitingShares.admits(owner, 1, MAX_WAITING - waiting.size())) {
                return Futures.failed(Failures.throttled(
                                owner + " has its fair share of the producers that wait for an id; reuse producers")
                        .withRetryAfterMs(200));
            }
            waitingShares.add(owner, 1);
            waiting.add(new Waiter(owner, id));
        }
        requestBlock();
        return id;
    }

    private void requestBlock() {
        synchronized (this) {
            if (requestInFlight || waiting.isEmpty()) {
                return;
            }
            requestInFlight = true;
        }
        var _ = controller.allocateProducerIds(self).whenComplete(this::onBlock);
    }

    private void onBlock(ControllerLink.@Nullable IdBlock block, @Nullable Throwable thrown) {
        List<CompletableFuture<Long>> served = new ArrayList<>();
        long firstId;
        synchronized (this) {
            requestInFlight = false;
            if (block != null) {
                nextId = block.firstProducerId();
                endId = nextId + block.count();
            }
            firstId = nextId;
            while (!waiting.isEmpty() && (block == null || nextId < endId)) {
                Waiter waiter = waiting.remove();
                waitingShares.add(waiter.owner(), -1);
                served.add(waiter.id());
                nextId += block == null ? 0 : 1;
            }
        }
        for (int i = 0; i < served.size(); i++) {
            if (block != null) {
                served.get(i).complete(firstId + i);
            } else {
                served.get(i).completeExceptionally(failure(thrown).toException());
            }
        }
        requestBlock();
    }

    private static Failure failure(@Nullable Throwable thrown) {
        return Futures.cause(thrown) instanceof FailureException expected
                ? expected.failure()
                : Failure.of(ErrorReason.NO_LEADER, "the controller did not allocate producer ids; try again")
                        .withRetryAfterMs(200);
    }
}
