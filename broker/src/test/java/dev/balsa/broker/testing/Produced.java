package dev.balsa.broker.testing;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.partition.produce.ProduceOutcome;

/** Captures the result of one produce request. */
public final class Produced extends ResultCaptor<ProduceOutcome> {
    public ProduceOutcome.Appended appended() {
        return get(ProduceOutcome.Appended.class);
    }

    public Failure failure() {
        return get(ProduceOutcome.Rejected.class).failure();
    }
}
