package dev.balsa.log.write;

import dev.balsa.log.journal.Journal;
import dev.balsa.log.journal.JournalRecord;
import dev.balsa.log.replica.CheckpointedLog;
import dev.balsa.log.replica.EntryTail;
import dev.balsa.log.replica.ReplicaLog;
import dev.balsa.log.segment.SegmentPosition;
import dev.balsa.raft.log.Entry;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** A journal write issued by the store itself rather than by a Raft group. */
public sealed interface ControlRequest {
    /** Completed once durable; completed exceptionally if the store fails. */
    CompletableFuture<Void> done();

    /**
     * Adds this request to a frame whose body is limited to {@code limit} bytes.
     *
     * @return whether it was added completely; if not, the rest goes into the next frame
     */
    boolean addTo(FramePlan plan, long lsn, int limit);

    /** Whether the request only restates existing journal content. */
    default boolean isCheckpointWork() {
        return switch (this) {
            case Create ignored -> false;
            case Drop ignored -> false;
            case Checkpoint ignored -> true;
            case State ignored -> true;
        };
    }

    default boolean affects(ReplicaLog group) {
        return switch (this) {
            case Create create -> create.group() == group;
            case Drop drop -> drop.group() == group;
            case Checkpoint ignored -> false;
            case State state -> state.group() == group;
        };
    }

    /** Called when the whole request is durable; {@code lsn} is its last frame. */
    default void onDurable(long lsn) {
        done().complete(null);
    }

    record Create(ReplicaLog group, CompletableFuture<Void> done) implements ControlRequest {
        @Override
        public boolean addTo(FramePlan plan, long lsn, int limit) {
            return addRecord(plan, group, new JournalRecord.GroupCreated(group.descriptor()), limit);
        }

        @Override
        public void onDurable(long lsn) {
            group.journalState().setNeededLsn(lsn);
            done.complete(null);
        }
    }

    record Drop(ReplicaLog group, CompletableFuture<Void> done) implements ControlRequest {
        @Override
        public boolean addTo(FramePlan plan, long lsn, int limit) {
            return addRecord(
                    plan,
                    group,
                    new JournalRecord.GroupDropped(group.descriptor().group()),
                    limit);
        }

        @Override
        public void onDurable(long lsn) {
            group.journalState().setNeededLsn(lsn);
            done.complete(null);
        }
    }

    record Checkpoint(long liveLsn, int groupCount, CompletableFuture<Void> done) implements ControlRequest {
        @Override
        public boolean addTo(FramePlan plan, long lsn, int limit) {
            JournalRecord record = new JournalRecord.Checkpoint(liveLsn, groupCount);
            if (plan.bytes() + Journal.sizeOf(record) > limit) {
                return false;
            }
            plan.addBefore(record);
            return true;
        }
    }

    /**
     * Copies a group's state forward, so that it no longer needs older frames. Tail entries in frames before {@code
     * boundaryLsn} are rewritten together with all later ones, so that replay sees a contiguous log.
     */
    final class State implements ControlRequest {
        private final ReplicaLog group;
        private final SegmentPosition position;
        private final long boundaryLsn;
        private final CompletableFuture<Void> done = new CompletableFuture<>();
        private final int resetCount;
        private boolean isObsolete;
        private long sinceLsn;
        private long nextCopied = Long.MAX_VALUE;

        /**
         * @param position fsynced end of the segments; nothing may be appended until this request is durable
         * @param resetCount the log's reset count when {@code position} was read
         */
        public State(ReplicaLog group, SegmentPosition position, long boundaryLsn, int resetCount) {
            this.group = group;
            this.position = position;
            this.boundaryLsn = boundaryLsn;
            this.resetCount = resetCount;
        }

        public ReplicaLog group() {
            return group;
        }

        @Override
        public CompletableFuture<Void> done() {
            return done;
        }

        @Override
        public boolean addTo(FramePlan plan, long lsn, int limit) {
            EntryTail tail = group.tail();
            isObsolete = resetCount != group.resetCount();
            if (isObsolete) {
                // The position refers to segments that a log reset has since discarded.
                return true;
            }
            if (sinceLsn == 0) {
                long firstLsn = tail.firstLsn();
                boolean copies = firstLsn > 0 && firstLsn < boundaryLsn;
                sinceLsn = firstLsn == 0 || copies ? lsn : firstLsn;
                nextCopied = copies ? tail.firstIndex() : Long.MAX_VALUE;
            }
            return copyTail(plan, tail, limit) && addState(plan, limit);
        }

        private boolean copyTail(FramePlan plan, EntryTail tail, int limit) {
            var id = group.descriptor().group();
            int overhead = Journal.sizeOf(new JournalRecord.Entries(id, List.of()));
            while (nextCopied <= tail.lastIndex()) {
                int availableBytes = limit - plan.bytesWith(group, overhead);
                // An oversized entry gets a frame of its own.
                List<Entry> entries =
                        plan.isEmpty() ? tail.range(nextCopied, availableBytes) : tail.from(nextCopied, availableBytes);
                if (entries.isEmpty()) {
                    return false;
                }
                plan.addBefore(group, new JournalRecord.Entries(id, entries));
                nextCopied = entries.getLast().index() + 1;
            }
            return true;
        }

        private boolean addState(FramePlan plan, int limit) {
            return addRecord(
                    plan,
                    group,
                    new JournalRecord.GroupState(
                            group.descriptor(),
                            group.journalState().hardState(),
                            position,
                            sinceLsn,
                            Math.max(position.lastIndex(), group.journalState().hintedIndex())),
                    limit);
        }

        @Override
        public void onDurable(long lsn) {
            if (!isObsolete) {
                group.journalState().onStateDurable(sinceLsn, CheckpointedLog.at(position));
            }
            done.complete(null);
        }
    }

    private static boolean addRecord(FramePlan plan, ReplicaLog group, JournalRecord record, int limit) {
        if (!plan.isEmpty() && plan.bytesWith(group, Journal.sizeOf(record)) > limit) {
            return false;
        }
        plan.addBefore(group, record);
        return true;
    }
}
