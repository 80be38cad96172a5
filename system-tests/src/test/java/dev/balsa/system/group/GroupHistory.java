package dev.balsa.system.group;

import java.util.List;

/**
 * The history of a consumer group run.
 *
 * @param committed samples of the committed offsets, in order
 * @param brokerKills periods in which a broker was down, plus a grace period
 * @param producerStalls periods without an acknowledged write, by partition
 * @param ends end offsets by partition
 * @param sessionNanos the members' session timeout
 */
public record GroupHistory(
        List<MemberHistory> members,
        List<Sample> committed,
        List<Action> actions,
        List<MemberHistory.Span> brokerKills,
        List<List<MemberHistory.Span>> producerStalls,
        long[] ends,
        long sessionNanos) {
    /**
     * Committed offsets of all partitions at one moment.
     *
     * @param offsets by partition, -1 for none
     */
    public record Sample(long atNanos, long[] offsets) {}

    /**
     * An action of the harness.
     *
     * @param member the affected member, or empty if there is none
     */
    public record Action(Kind kind, String member, long atNanos) {}

    /** The type of an action. */
    public enum Kind {
        /** A control period of the same length, which measures machine noise. */
        NOTHING,
        JOIN,
        CLOSE,
        KILL,
        /** A static member was killed and starts again. */
        RETURN,
        PAUSE,
        /** A static member was paused and replaced by another process. */
        REPLACE,
        RESUME,
        COORDINATOR_KILL;

        /** Whether the group detects the action only when the session expires. */
        boolean needsSessionTimeout() {
            return switch (this) {
                case KILL, PAUSE -> true;
                case NOTHING, JOIN, CLOSE, RETURN, REPLACE, RESUME, COORDINATOR_KILL -> false;
            };
        }
    }

    public GroupHistory {
        members = List.copyOf(members);
        committed = List.copyOf(committed);
        actions = List.copyOf(actions);
        brokerKills = List.copyOf(brokerKills);
        producerStalls = producerStalls.stream().map(List::copyOf).toList();
    }

    boolean wereAllBrokersUp(long fromNanos, long toNanos) {
        return brokerKills.stream().noneMatch(kill -> kill.overlaps(fromNanos, toNanos));
    }

    List<Ownership> ownerships() {
        return members.stream().flatMap(member -> member.ownerships().stream()).toList();
    }
}
