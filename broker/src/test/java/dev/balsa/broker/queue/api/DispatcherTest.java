package dev.balsa.broker.queue.api;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.api.Failures;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.testing.ManualClock;
import dev.balsa.common.concurrent.SerialExecutor;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.v1.ReceiveResponse;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class DispatcherTest {
    private static final Failure DOWN = Failure.of(ErrorReason.LEADERSHIP_LOST, "down");

    private final ManualClock clock = new ManualClock();
    private final List<Runnable> timeouts = new ArrayList<>();
    private final ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(1) {
        @Override
        public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
            timeouts.add(task);
            return super.schedule(task, 1, TimeUnit.DAYS);
        }
    };
    private final List<Throwable> errors = new ArrayList<>();
    private final SerialExecutor serial = new SerialExecutor(errors::add);
    private final List<ReceiveResponse> givenBack = new ArrayList<>();
    private final Dispatcher dispatcher = new Dispatcher(clock, timer, serial, givenBack::add);
    private int acquisitions;

    private final class FakeSource implements Dispatcher.Source {
        final int id;
        int records;

        @Nullable
        Failure failure;

        CompletableFuture<Void> thawed = CompletableFuture.allOf();
        CompletableFuture<Void> available = new CompletableFuture<>();

        FakeSource(int id, int records) {
            this.id = id;
            this.records = records;
        }

        void add(int count) {
            records += count;
            available.complete(null);
        }

        @Override
        public CompletableFuture<ReceiveResponse> acquire(Demand demand) {
            acquisitions++;
            return failure != null
                    ? Futures.failed(failure)
                    : thawed.thenApply(_ -> {
                        ReceiveResponse.Builder response = ReceiveResponse.newBuilder();
                        if (records > 0) {
                            records--;
                            response.addDeliveriesBuilder().setPartition(id);
                        }
                        return response.build();
                    });
        }

        @Override
        public CompletableFuture<?> watch() {
            available = records > 0 ? CompletableFuture.allOf() : new CompletableFuture<>();
            return available;
        }

        @Override
        public CompletableFuture<?> probe(CompletableFuture<?> suspect) {
            return thawed.copy();
        }
    }

    @AfterEach
    void stop() {
        timer.shutdownNow();
        assertEquals(List.of(), errors);
    }

    @Test
    void sourcesTakeTurns() {
        sources(3, 100);
        assertEquals(
                List.of(0, 1, 2, 0, 1, 2),
                polls(6).stream().map(DispatcherTest::origin).toList());
    }

    @Test
    void idleSourcesAndWaitingCallsCostNothing() {
        List<FakeSource> sources = sources(1_000, 0);
        var calls = polls(100);
        assertEquals(1_000, acquisitions);
        sources.get(777).add(1);
        assertEquals(777, origin(calls.getFirst()));
        assertEquals(0, receive(false).resultNow().getDeliveriesCount());
        assertTrue(acquisitions <= 1_003, acquisitions + " acquisitions");
        sources.get(5).add(99);
        assertTrue(calls.stream().allMatch(CompletableFuture::isDone));
        assertEquals(List.of(), givenBack);
    }

    @Test
    void callThatDoesNotWaitFindsRecordsBeforeTheirWatchFires() {
        List<FakeSource> sources = sources(3, 0);
        assertEquals(0, receive(false).resultNow().getDeliveriesCount());
        sources.get(2).records = 1;
        assertEquals(2, origin(receive(false)));
    }

    @Test
    void frozenSourceHoldsOneCallUntilItIsReplaced() {
        List<FakeSource> sources = sources(2, 9);
        sources.getFirst().thawed = new CompletableFuture<>();
        var stuck = receive(true);
        polls(9).forEach(call -> assertEquals(1, origin(call)));

        tick();
        var waiting = receive(true);
        sources.getLast().add(2);
        assertEquals(1, origin(waiting));

        use(List.of(sources.getLast()));
        tick();
        assertEquals(1, origin(stuck));
        sources.getFirst().thawed.complete(null);
        assertEquals(1, givenBack.size());
    }

    @Test
    void recordsOfACancelledCallAreGivenBack() {
        FakeSource source = sources(1, 1).getFirst();
        source.thawed = new CompletableFuture<>();
        receive(true).cancel(false);
        source.thawed.complete(null);
        assertEquals(1, givenBack.size());
    }

    @Test
    void failsOnlyIfNoSourceWorks() {
        List<FakeSource> sources = sources(2, 0);
        sources.getFirst().failure = DOWN;
        assertEquals(0, receive(false).resultNow().getDeliveriesCount());
        var watch = dispatcher.watch(1);
        assertFalse(watch.isDone());

        sources.getLast().failure = DOWN;
        assertEquals(DOWN, Futures.failure(receive(false).exceptionNow()));
        assertTrue(watch.resultNow());
        var expired = receive(true);
        timeouts.forEach(Runnable::run);
        assertEquals(DOWN, Futures.failure(expired.exceptionNow()));

        var waiting = receive(true);
        sources.getLast().failure = null;
        sources.getLast().add(1);
        tick();
        assertEquals(1, origin(waiting));
    }

    @Test
    void rejectedCallerDoesNotSuspendTheSource() {
        FakeSource source = sources(1, 1).getFirst();
        source.failure = Failures.throttled("too many unread responses");
        assertTrue(receive(true).isCompletedExceptionally());
        source.failure = null;
        assertEquals(0, origin(receive(true)));
    }

    @Test
    void closingEndsCallsAndWatches() {
        FakeSource source = sources(1, 0).getFirst();
        var waiting = receive(true);
        serial.execute(() -> dispatcher.close(DOWN));
        assertEquals(DOWN, Futures.failure(waiting.exceptionNow()));
        assertTrue(source.available.isCancelled());
    }

    private List<FakeSource> sources(int count, int records) {
        List<FakeSource> sources = IntStream.range(0, count)
                .mapToObj(id -> new FakeSource(id, records))
                .toList();
        use(sources);
        return sources;
    }

    private void use(List<FakeSource> sources) {
        serial.execute(() -> dispatcher.setSources(new LinkedHashSet<>(sources), DOWN));
    }

    private void tick() {
        clock.advanceMs(1_000);
        serial.execute(dispatcher::tick);
    }

    private List<CompletableFuture<ReceiveResponse>> polls(int count) {
        return IntStream.range(0, count).mapToObj(_ -> receive(true)).toList();
    }

    @SuppressWarnings("NullAway") // Only real sources use the context.
    private CompletableFuture<ReceiveResponse> receive(boolean waits) {
        return dispatcher.receive(new Demand(null, 1, 1, waits, false), waits ? 1 : 0);
    }

    private static int origin(CompletableFuture<ReceiveResponse> call) {
        return call.resultNow().getDeliveries(0).getPartition();
    }
}
