package dev.balsa.broker.controller;

import dev.balsa.broker.metadata.MetadataPublisher;
import dev.balsa.broker.replication.reassignment.TargetAssignment;
import dev.balsa.broker.replication.retention.RetentionDependencies;
import dev.balsa.raft.core.RaftStatus;
import java.time.InstantSource;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Dependencies of the metadata group.
 *
 * @param ids generates topic ids
 * @param leadership notified of each role, term or leader change, on the event loop
 * @param targetAssignment the intended controller voters
 * @param worker writes the image to disk serially
 * @param fatal stops the broker with the given reason; called on the event loop
 */
public record MetadataDependencies(
        ControllerSettings settings,
        List<Integer> initialControllers,
        StoredImage store,
        MetadataPublisher publisher,
        BrokerLiveness liveness,
        Supplier<UUID> ids,
        InstantSource wallClock,
        Consumer<RaftStatus> leadership,
        TargetAssignment targetAssignment,
        RetentionDependencies retention,
        Executor worker,
        Consumer<String> fatal) {
    public MetadataDependencies {
        initialControllers = List.copyOf(initialControllers);
    }
}
