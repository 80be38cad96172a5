package dev.balsa.broker.replication.statemachine;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.raft.core.RaftStatus;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The application logic that a {@link StateMachineRuntime} replicates. The leader turns commands into records, and
 * every replica applies the committed records. All methods run on the group's event loop and must not block.
 *
 * @param <S> the state; immutable, because other threads write it to disk and send it to followers
 * @param <C> a command together with its pending response
 * @param <R> a log record
 */
public interface StateMachine<S, C extends Request<?>, R> {
    /**
     * The records of one log entry.
     *
     * @param timeMs the leader's wall clock when it created them, in milliseconds since the epoch
     */
    record Batch<R>(List<R> records, long timeMs) {}

    /** Encodes a non-empty batch as the payload of a log entry. */
    ByteBuffer encode(Batch<R> batch);

    /** @throws IOException if the payload is malformed, which stops the broker */
    Batch<R> decode(ByteBuffer payload) throws IOException;

    /**
     * Returns the state after a committed entry. Must be deterministic. Called in log order, with an empty batch for
     * control entries; entries after the last checkpoint are replayed after a restart.
     *
     * @param decided the {@link Round#state} of the entry if this leader proposed it, which may be returned as it is
     * @throws IllegalStateException if the records contradict the state, which stops the broker
     */
    S apply(S state, long index, Batch<R> batch, @Nullable S decided);

    /**
     * Starts a leader term, once all entries of earlier terms are applied. Unfinished work that the state records is
     * resumed here.
     */
    Leader<S, C, R> lead();

    /** Returns the error that redirects a client to the leader on another broker. */
    Failure redirect(int leaderId, int term);

    /** The role, term or known leader has changed. */
    void onRoleChange(RaftStatus status);

    /** A snapshot from the leader has replaced the state. */
    default void onSnapshotInstalled(S before, S after) {}

    /** The replica has stopped permanently. Called at most once. */
    default void onHalt() {}

    /** Decisions, timers and unreplicated state of one leader term. */
    interface Leader<S, C, R> {
        /** Starts deciding one log entry against {@code state}, which includes all uncommitted entries. */
        Round<S, C, R> newRound(S state);

        /** Commands and reads wait while this is false. */
        default boolean isReady() {
            return true;
        }

        /** A client command has arrived; it may still be queued or rejected. */
        default void onSubmit(C command) {}

        /**
         * Returns true to take a command out of the queue just before it would be decided against {@code state}. This
         * object must then fail it, or pass it to {@link StateMachineRuntime#submitInternal}.
         */
        default boolean defer(C command, Supplier<S> state) {
            return false;
        }

        /** Runs side effects of committed records, before their responses are sent. */
        default void onCommit(List<R> records, S state) {}

        /** Runs timers, once per Raft tick while {@link #isReady}, or as rarely as {@link #sleepNanos} allows. */
        default void tick(long nowNanos) {}

        /** The time for which {@link #tick} has no work unless an event occurs; 0 if it needs every tick. */
        default long sleepNanos(long nowNanos) {
            return Long.MAX_VALUE;
        }

        /** The term has ended. Requests that this object has parked must fail with {@code redirect}. */
        default void close(Failure redirect) {}
    }

    /** Decides the commands that share a log entry. Must have no side effects, since the entry may never commit. */
    interface Round<S, C, R> {
        /**
         * Decides a command, taking the earlier commands of this round into account.
         *
         * @return sends the response; called with the committed state once a quorum has confirmed the decision
         * @throws FailureException to reject the command; a rejection waits for the same confirmation
         */
        Consumer<S> decide(C command) throws FailureException;

        /** Whether the round should end early, because its records are larger than its commands suggest. */
        default boolean isFull() {
            return false;
        }

        /** Ends the round and returns the records to append, possibly none. */
        Batch<R> finish();

        /** The state after the commands so far, and finally after the records of {@link #finish}. */
        S state();
    }
}
