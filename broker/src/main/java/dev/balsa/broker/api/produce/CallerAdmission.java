package dev.balsa.broker.api.produce;

import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.produce.Admission.Outcome;
import dev.balsa.broker.api.produce.WriteValidation.Prepared;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.partition.PartitionReplica;
import dev.balsa.broker.partition.produce.Acks;
import dev.balsa.broker.partition.produce.ProducePath;
import dev.balsa.broker.partition.produce.ProduceWrite;
import dev.balsa.broker.partition.produce.WritePipeline;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.concurrent.atomic.AtomicInteger;

/** Takes the writes of one request or produce session through {@link Admission}. Writes must not be concurrent. */
final class CallerAdmission {
    private final Admission admission;
    private final RequestContext context;
    private final MonotonicClock clock;
    private final AtomicInteger waiting = new AtomicInteger();
    private volatile Runnable onAdmitted = () -> {};

    /** Once a lost client's write is dropped, so are its later ones, or its records would have a gap. */
    private volatile boolean isAbandoned;

    CallerAdmission(Admission admission, RequestContext context, MonotonicClock clock) {
        this.admission = admission;
        this.context = context;
        this.clock = clock;
    }

    boolean isWaiting() {
        return waiting.get() > 0;
    }

    /** Sets the handler that runs, on any thread, whenever the last waiting write has left. */
    void onAdmitted(Runnable handler) {
        onAdmitted = handler;
    }

    /** Hands a write to its replica, now or in its turn. */
    void produce(PartitionReplica replica, ProduceWrite write) {
        AdmissionQueue queue = admission.queueOf(replica.group());
        int cost = AdmissionQueue.cost(write.batch().sizeBytes());
        while (!queue.tryStart(cost, () -> start(replica, write, outcome(write, false)))) {
            long sinceNanos = clock.nanos();
            // In a long queue, every write would otherwise start just before its deadline, and miss it.
            long expiryNanos = write.deadlineNanos() - (write.deadlineNanos() - sinceNanos) / 4;
            var delayed = new WaitingWrites.Write(
                    key(replica.partition(), write.pipeline()), cost, expiryNanos, isExpired -> {
                        if (!context.isConnected()) {
                            isAbandoned = true;
                        }
                        Outcome outcome = outcome(write, isExpired);
                        admission.onWaitEnded(sinceNanos, outcome);
                        start(replica, write, outcome);
                        endWait();
                    });
            waiting.incrementAndGet();
            if (queue.tryAdd(delayed)) {
                return;
            }
            endWait();
        }
    }

    /** Keeps a rejection behind the waiting writes of its pipeline, which it must neither fail nor be resumed by. */
    Prepared inOrder(PartitionId partition, Prepared rejection) {
        return new Prepared(false, (pipeline, done) -> {
            if (isWaiting()) {
                var delayed = new WaitingWrites.Write(key(partition, pipeline), 1, clock.nanos(), _ -> {
                    rejection.action().accept(pipeline, done);
                    endWait();
                });
                waiting.incrementAndGet();
                for (AdmissionQueue queue : admission.queues()) {
                    if (queue.tryAddBehind(delayed)) {
                        return;
                    }
                }
                endWait();
            }
            rejection.action().accept(pipeline, done);
        });
    }

    private Outcome outcome(ProduceWrite write, boolean isExpired) {
        // A producer with acks=0 may disconnect as soon as it has sent its last request.
        if (isAbandoned && write.acks() != Acks.NONE) {
            return Outcome.DISCONNECTED;
        }
        return isExpired ? Outcome.EXPIRED : Outcome.ADMITTED;
    }

    private static void start(PartitionReplica replica, ProduceWrite write, Outcome outcome) {
        if (outcome == Outcome.ADMITTED) {
            replica.produce(write);
        } else {
            replica.reject(
                    write.pipeline(),
                    ProducePath.throttled("this broker is overloaded and could not admit the batch in time"),
                    write.deadlineNanos(),
                    write.done());
        }
    }

    private void endWait() {
        if (waiting.decrementAndGet() == 0) {
            onAdmitted.run();
        }
    }

    private WaitingWrites.Key key(PartitionId partition, WritePipeline pipeline) {
        return new WaitingWrites.Key(context.memory().shares(), partition.topic(), pipeline);
    }
}
