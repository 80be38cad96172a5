package dev.balsa.chaos.workload;

import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import dev.balsa.client.BalsaException;
import dev.balsa.client.ClientTimeoutException;
import dev.balsa.client.queue.Delivery;
import dev.balsa.client.queue.QueueConsumer;
import dev.balsa.client.queue.QueueWorker;
import dev.balsa.client.queue.RejectException;
import dev.balsa.client.queue.RetryAfterException;
import dev.balsa.proto.v1.AcknowledgeType;
import dev.balsa.proto.v1.Acknowledgement;
import dev.balsa.simulation.engine.Randomness;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;

/** The Java client's worker, whose handler sometimes fails or outlasts the lock. It must survive every fault. */
final class LibraryQueueWorker implements Client {
    private static final int CONCURRENCY = 4;

    private final int process;
    private final QueueLoad load;
    private final QueueLedger ledger;
    private final long startedMs = RealProcess.clockMs();
    private final AtomicBoolean hasHandled = new AtomicBoolean();
    private final QueueConsumer consumer;
    private final QueueWorker worker;

    LibraryQueueWorker(int process, Bootstrap bootstrap, QueueLoad load, QueueLedger ledger) {
        this.process = process;
        this.load = load;
        this.ledger = ledger;
        // A workload of its own, so that the run is void if this client gets nothing.
        load.jobs.history().event(new HistoryEvent.Joined(process, "queues-worker"));
        this.consumer = new QueueConsumer(
                bootstrap.with(Map.of("group.id", ledger.queue().group())),
                ledger.queue().topic());
        this.worker = consumer.work(CONCURRENCY, this::handle);
    }

    private void handle(Delivery delivery) throws Exception {
        var record = delivery.record();
        var position = new QueueAttempt.Position(record.partition(), record.offset());
        QueueAttempt attempt =
                ledger.onPrefetched(position, record.key(), record.value(), delivery.deliveryCount(), startedMs);
        load.coverage.count(Coverage.Event.WORKER_DELIVERIES);
        hasHandled.set(true);
        Randomness random = new Randomness(ThreadLocalRandom.current().nextLong());
        if (random.chance(0.01)) {
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(QueueLoad.LOCK_MS * 3L / 2));
        }
        AcknowledgeType type = RawQueueWorker.draw(random, attempt);
        attempt.onDecided(Acknowledgement.newBuilder().setType(type), RealProcess.clockMs());
        switch (type) {
            case ACKNOWLEDGE_TYPE_RELEASE -> throw new RetryAfterException(Duration.ofMillis(100), "try again");
            case ACKNOWLEDGE_TYPE_REJECT -> throw new RejectException("cannot be handled");
            default -> {}
        }
    }

    @Override
    public void act() {
        if (hasHandled.getAndSet(false)) {
            invoke().succeeded(new Response.Done());
        }
    }

    private PendingOperation invoke() {
        return load.jobs.invoke(
                process, new Request.Admin("work as " + ledger.queue().group()));
    }

    @Override
    public void crash() {
        close(Duration.ZERO);
    }

    @Override
    public void close() {
        close(Duration.ofSeconds(5));
    }

    private void close(Duration timeout) {
        try (consumer) {
            worker.close(timeout);
        } catch (ClientTimeoutException e) {
            invoke().unknown(FailedCall.of(e));
        } catch (BalsaException e) {
            load.report(ledger.queue(), List.of("the worker has stopped: " + e.getMessage()));
        }
    }
}
