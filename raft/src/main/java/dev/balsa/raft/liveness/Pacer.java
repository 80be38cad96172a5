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
 */
final class Pacer {
    /** The limit shrinks by this factor at most. */
    private static final int MAX_REDUCTION = 8;

    /** Multiplies the limit, so that groups with clients never queue behind a full window of idle ones. */
    private static final int CLIENT_FACTOR = 3;

    /** Bounds the work of one tick if permits are released at once. */
    private static final int MAX_STARTS_PER_TICK = 512;

    /** Frees the permit of a group whose peers do not respond. */
    private static final int PERMIT_TICKS = 10;

    private final Map<Priority, SequencedSet<GroupLiveness>> queues = new EnumMap<>(Priority.class);

    /** The tick at which each permit was granted, oldest first. */
    private final SequencedMap<GroupLiveness, Long> permits = new LinkedHashMap<>();

    private final int maxPermits;
    private int queued;
    private int window;
    private long halvedTick;

    Pacer(int maxPermits) {
        this.maxPermits = maxPermits;
        this.window = maxPermits;
        // A group may queue again when it gets its permit, which must not change the map while it is iterated.
        for (Priority priority : Priority.values()) {
            queues.put(priority, new LinkedHashSet<>());
        }
    }

    boolean isIdle() {
        return queued == 0;
    }

    boolean hasRoom() {
        return queued == 0 && permits.size() < window;
    }

    /** Queues the group, or raises its priority. */
    void enqueue(GroupLiveness group, Priority priority) {
        if (group.queuedAs == null || priority.compareTo(group.queuedAs) < 0) {
            dequeue(group);
            group.queuedAs = priority;
            Objects.requireNonNull(queues.get(priority)).add(group);
            queued++;
        }
    }

    void dequeue(GroupLiveness group) {
        SequencedSet<GroupLiveness> queue = group.queuedAs == null ? null : queues.get(group.queuedAs);
        if (queue != null) {
            queue.remove(group);
            group.queuedAs = null;
            queued--;
        }
    }

    void begin(GroupLiveness group, long tick) {
        group.hasPermit = true;
        permits.putLast(group, tick);
    }

    void end(GroupLiveness group) {
        group.hasPermit = false;
        permits.remove(group);
        window = Math.min(window + 1, maxPermits);
    }

    private void expire(long tick) {
        while (!permits.isEmpty() && tick - permits.firstEntry().getValue() >= PERMIT_TICKS) {
            Map.Entry<GroupLiveness, Long> expired = permits.pollFirstEntry();
            expired.getKey().hasPermit = false;
            // Permits from before the last reduction say nothing about its effect.
            if (expired.getValue() >= halvedTick) {
                halvedTick = tick;
                window = Math.max(window / 2, Math.ceilDiv(maxPermits, MAX_REDUCTION));
            }
        }
    }

    void onTick(long tick) {
        expire(tick);
        int budget = MAX_STARTS_PER_TICK;
        for (Map.Entry<Priority, SequencedSet<GroupLiveness>> entry : queues.entrySet()) {
            SequencedSet<GroupLiveness> queue = entry.getValue();
            int limit = switch (entry.getKey()) {
                case IMMEDIATE -> Integer.MAX_VALUE;
                case WRITERS, CLIENTS -> CLIENT_FACTOR * window;
                case STANDBY -> (CLIENT_FACTOR - 1) * window;
                case DESIGNATED, NORMAL, RETRY -> window;
            };
            for (; budget > 0 && !queue.isEmpty() && permits.size() < limit; budget--) {
                // The designated replicas of the same groups go first to last on another broker. In the same order, the
                // two would campaign for the same groups at the same time and split every vote.
                boolean isReversed = entry.getKey() == Priority.NORMAL || entry.getKey() == Priority.STANDBY;
                GroupLiveness group = isReversed ? queue.getLast() : queue.getFirst();
                dequeue(group);
                begin(group, tick);
                group.onPermit();
            }
        }
    }
}
