package dev.balsa.broker.coordinator.transaction;

import dev.balsa.broker.metadata.TransactionMarker;
import dev.balsa.raft.RaftGroupId;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Carries markers to the leaders of their participants. Thread-safe; never blocks. */
@FunctionalInterface
public interface MarkerSender {
    record Delivery(RaftGroupId participant, TransactionMarker marker) {}

    /**
     * Makes one attempt.
     *
     * @return one future per delivery, which completes on any thread within a few seconds: normally if the marker is
     *     committed or the participant has been deleted
     */
    List<CompletableFuture<Void>> send(List<Delivery> deliveries);
}
