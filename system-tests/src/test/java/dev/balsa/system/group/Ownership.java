package dev.balsa.system.group;

import java.util.ArrayList;
import java.util.List;

/** The period in which one member owned one partition. */
final class Ownership {
    /** The reason the ownership ended. */
    enum End {
        /** No end was recorded: the member was killed or is still reading. */
        OPEN,
        REVOKED,
        LOST
    }

    private final MemberHistory member;
    private final int partition;
    private final long epoch;
    private final long fromNanos;
    private final List<MemberEvent.Read> reads = new ArrayList<>();
    private boolean isUnassigned;
    private long lastEpoch;
    private long endNanos;
    private End end = End.OPEN;

    Ownership(MemberHistory member, int partition, long epoch, long fromNanos) {
        this.member = member;
        this.partition = partition;
        this.epoch = epoch;
        this.lastEpoch = epoch;
        this.fromNanos = fromNanos;
        this.endNanos = fromNanos;
    }

    void read(MemberEvent.Read read) {
        reads.add(read);
        lastEpoch = Math.max(lastEpoch, read.epoch());
        endNanos = read.atNanos();
    }

    void end(End how, long atNanos) {
        end = how;
        endNanos = atNanos;
    }

    void unassigned() {
        isUnassigned = true;
    }

    MemberHistory member() {
        return member;
    }

    int partition() {
        return partition;
    }

    long epoch() {
        return epoch;
    }

    /** Returns the highest epoch in which the member read. */
    long lastEpoch() {
        return lastEpoch;
    }

    long fromNanos() {
        return fromNanos;
    }

    /** Returns the end time, or the time of the last activity if still open. */
    long endNanos() {
        return endNanos;
    }

    End end() {
        return end;
    }

    /** Whether the member read the partition without an assignment. */
    boolean isUnassigned() {
        return isUnassigned;
    }

    List<MemberEvent.Read> reads() {
        return reads;
    }

    long lastReadNanos() {
        return reads.isEmpty() ? fromNanos : reads.getLast().atNanos();
    }

    @Override
    public String toString() {
        return "partition " + partition + " of " + member.name() + " in epochs " + epoch + " to " + lastEpoch;
    }
}
