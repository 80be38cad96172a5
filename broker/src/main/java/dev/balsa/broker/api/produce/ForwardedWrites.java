package dev.balsa.broker.api.produce;

import dev.balsa.broker.api.routing.FanOut;
import dev.balsa.broker.api.routing.Forwarding;
import dev.balsa.broker.api.routing.PartitionRouter;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.partition.produce.ProduceOutcome;
import dev.balsa.broker.partition.produce.WritePipeline;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The writes of one request that go to other brokers. They are sent when the last of them has been started. */
final class ForwardedWrites {
    private static final long MIN_TIMEOUT_NANOS = 1_000_000;

    private final FanOut<Integer, ProduceOutcome.Appended> fanOut;
    private final MonotonicClock clock;
    private final long deadlineNanos;
    private final Map<PartitionId, PartitionRouter.Target> targets = new HashMap<>();
    private int unstarted;

    ForwardedWrites(
            Forwarding<List<Integer>, ProduceOutcome.Appended> forwarding, MonotonicClock clock, long deadlineNanos) {
        this.fanOut = new FanOut<>(forwarding);
        this.clock = clock;
        this.deadlineNanos = deadlineNanos;
    }

    /** All writes of a partition take the path of the first, so that they stay in order if its leader changes. */
    PartitionRouter.Target firstTarget(PartitionId partition, PartitionRouter.Target current) {
        return targets.computeIfAbsent(partition, _ -> current);
    }

    /** The leader sees one request at a time, so this broker keeps the state of the pipeline between requests. */
    WriteValidation.Prepared prepare(int leaderId, int index, boolean resume) {
        unstarted++;
        return new WriteValidation.Prepared(false, (pipeline, done) -> {
            if (pipeline.isFailed() && !resume) {
                done.accept(new ProduceOutcome.Rejected(WritePipeline.rejection()));
            } else {
                pipeline.resume();
                fanOut.add(
                        leaderId,
                        index,
                        result -> result.match(done::accept, failure -> {
                            pipeline.fail();
                            done.accept(new ProduceOutcome.Rejected(failure));
                        }));
            }
            if (--unstarted == 0) {
                fanOut.send(Math.max(MIN_TIMEOUT_NANOS, deadlineNanos - clock.nanos()));
            }
        });
    }
}
