package dev.balsa.raft.liveness;

import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.SequencedSet;

/**
 * Limits how many groups of an event loop hold an election or wake up at a time. Thousands at once would delay the
 * responses that each of them waits for, until they all time out. Permits are granted together at a tick, so that their
 * messages share frames and their votes share an fsync, and end when the work is done, so that the rate follows what
 * the brokers complete. Like TCP's congestion window, the limit halves when permits expire, and grows as they end.
 *
 * <p>Each priority may hold a share of the limit whatever the others hold, so groups that fail again and again starve
 * no others.
 */
final class Pacer {
    /** The limit shrinks by this factor at most. */
    private static final int MAX_REDUCTION = 8;

    /** Multiplies the limit, so that groups with clients never queue behind a full window of idle ones. */
    private static final int CLIENT_FACTOR = 3;

    /** Divides the limit into the share of one priority. */
    private static final int SHARE_DIVISOR = 8;

    /** Bounds the work of one tick, beyond the shares, if permits are released at once. */
    private static final int MAX_STARTS_PER_TICK = 512;

    /** Frees the permit of a group whose peers do not respond. */
    private static final int PERMIT_TICKS = 10;

    /** The groups of one priority. */
    private static final class Rank {
        final SequencedSet<GroupLiveness> queue = new LinkedHashSet<>();
        int heldPermits;
    }

    private record Permit(Rank rank, long grantedTick) {}

    private final Map<Priority, Rank> ranks = new EnumMap<>(Priority.class);

    /** Oldest first. */
    private final SequencedMap<GroupLiveness, Permit> permits = new LinkedHashMap<>();

    private final int maxPermits;
    private int queued;
    private int window;
    private long halvedTick;

    Pacer(int maxPermits) {
        this.maxPermits = maxPermits;
        this.window = maxPermits;
        // A group may queue again when it gets its permit, which must not change the map while it is iterated.
        for (Priority priority : Priority.values()) {
            ranks.put(priority, new Rank());
        }
    }

    boolean isIdle() {
        return queued == 0;
    }

    /** Grants a permit at once, if no group waits and one is free, or if it is within the share of this priority. */
    boolean tryBegin(GroupLiveness group, Priority priority, long tick) {
        Rank rank = rank(priority);
        boolean hasRoom = (queued == 0 && permits.size() < window) || (rank.queue.isEmpty() && unusedShare(rank) > 0);
        if (hasRoom) {
            begin(group, rank, tick);
        }
        return hasRoom;
    }

    /** Queues the group, or raises its priority. */
    void enqueue(GroupLiveness group, Priority priority) {
        if (group.queuedAs == null || priority.compareTo(group.queuedAs) < 0) {
            dequeue(group);
            group.queuedAs = priority;
            rank(priority).queue.add(group);
            queued++;
        }
    }

    void dequeue(GroupLiveness group) {
        if (group.queuedAs != null) {
            rank(group.queuedAs).queue.remove(group);
            group.queuedAs = null;
            queued--;
        }
    }

    /** Ends the permit of a group whose work is done. */
    void end(GroupLiveness group) {
        cancel(group);
        window = Math.min(window + 1, maxPermits);
    }

    /** Ends the group's permit, if it has one, and draws no conclusion about the load. */
    void cancel(GroupLiveness group) {
        Permit permit = permits.remove(group);
        if (permit != null) {
            permit.rank().heldPermits--;
            group.hasPermit = false;
        }
    }

    void onTick(long tick) {
        expire(tick);
        int budget = MAX_STARTS_PER_TICK;
        for (Map.Entry<Priority, Rank> entry : ranks.entrySet()) {
            Rank rank = entry.getValue();
            int limit = switch (entry.getKey()) {
                case IMMEDIATE -> Integer.MAX_VALUE;
                case WRITERS, CLIENTS -> CLIENT_FACTOR * window;
                case STANDBY -> (CLIENT_FACTOR - 1) * window;
                case CLIENT_RETRY, DESIGNATED, NORMAL, RETRY, TRANSFER -> window;
            };
            // The designated replicas of the same groups go first to last on another broker. In the same order, the
            // two would campaign for the same groups at the same time and split every vote.
            boolean isReversed = entry.getKey() == Priority.NORMAL || entry.getKey() == Priority.STANDBY;
            int share = unusedShare(rank);
            for (; !rank.queue.isEmpty() && (share > 0 || (budget > 0 && permits.size() < limit)); share--, budget--) {
                GroupLiveness group = isReversed ? rank.queue.getLast() : rank.queue.getFirst();
                dequeue(group);
                begin(group, rank, tick);
                group.onPermit();
            }
        }
    }

    private int unusedShare(Rank rank) {
        return Math.ceilDiv(window, SHARE_DIVISOR) - rank.heldPermits;
    }

    private void begin(GroupLiveness group, Rank rank, long tick) {
        cancel(group);
        group.hasPermit = true;
        rank.heldPermits++;
        permits.put(group, new Permit(rank, tick));
    }

    private void expire(long tick) {
        while (!permits.isEmpty() && tick - permits.firstEntry().getValue().grantedTick() >= PERMIT_TICKS) {
            Map.Entry<GroupLiveness, Permit> expired = permits.firstEntry();
            cancel(expired.getKey());
            // Permits from before the last reduction say nothing about its effect.
            if (expired.getValue().grantedTick() >= halvedTick) {
                halvedTick = tick;
                window = Math.max(window / 2, Math.ceilDiv(maxPermits, MAX_REDUCTION));
            }
        }
    }

    private Rank rank(Priority priority) {
        return Objects.requireNonNull(ranks.get(priority));
    }
}
