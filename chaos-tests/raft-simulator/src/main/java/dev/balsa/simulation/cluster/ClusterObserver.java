package dev.balsa.simulation.cluster;

import dev.balsa.raft.core.Effects;
import dev.balsa.raft.core.Persist;
import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.SnapshotMetadata;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Receives cluster events synchronously. Checkers throw to report a violation. */
public interface ClusterObserver {
    /**
     * One event loop iteration of a node, after stepping its inputs.
     *
     * @param write the iteration's write, already in the node's log but not yet on disk
     */
    record Iteration(
            SimNode node,
            RaftStatus before,
            RaftStatus after,
            @Nullable Persist write) {}

    /** A process started from its on-disk state. */
    default void onStarted(SimNode node) {}

    /** A process crashed. Called after its disk has reached the post-crash state. */
    default void onCrashed(SimNode node) {}

    /** Before the write of an iteration changes {@link SimNode#log}. */
    default void onWrite(SimNode node, RaftStatus before, RaftStatus after, Persist write) {}

    default void onIteration(Iteration iteration) {}

    /** A paused process runs again. */
    default void onResumed(SimNode node) {}

    /** The node is about to send or defer the messages of its core's iteration. */
    default void onSubmit(SimNode node, List<Effects.Send> sends) {}

    /** The node has sent or deferred the messages of its core's iteration. */
    default void onSubmitted(SimNode node, List<Effects.Send> sends) {}

    /** The node is sending a message. */
    default void onSend(SimNode node, Effects.Send send) {}

    /** The node's durable state changed. */
    default void onDiskChanged(SimNode node) {}

    default void onResult(SimNode node, Effects.Result result) {}

    /** The node's state machine installed a snapshot. */
    default void onSnapshotInstalled(SimNode node, SnapshotMetadata snapshot) {}

    /** Committed and durable entries reached the node's state machine, in order. */
    default void onApplied(SimNode node, List<Entry> entries) {}
}
