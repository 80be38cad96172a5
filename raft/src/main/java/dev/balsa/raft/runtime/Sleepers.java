package dev.balsa.raft.runtime;

import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.function.Consumer;

/**
 * The groups of an event loop whose maintenance is suspended. Most cost nothing until {@link #hurry}. Of those that
 * wait for a change that no event announces, a fixed number is woken per tick, longest asleep first. Event loop only.
 */
final class Sleepers<M> {
    static final int WAKES_PER_TICK = 16;
    static final int HURRIED_WAKES_PER_TICK = 256;

    /** Half a second by default, as for an idle group that is not quiescent. */
    private static final int MIN_SLEEP_TICKS = 10;

    /** The tick at which each member fell asleep, in that order. */
    private final SequencedMap<M, Long> sleeping = new LinkedHashMap<>();

    /** A subset of {@link #sleeping}. */
    private final SequencedMap<M, Long> polled = new LinkedHashMap<>();

    private long lastTick;
    private long hurryUpToTick = -1;

    void add(M member, long tick, boolean isPolled) {
        sleeping.putLast(member, tick);
        if (isPolled) {
            polled.putLast(member, tick);
        } else {
            polled.remove(member);
        }
    }

    void remove(M member) {
        sleeping.remove(member);
        polled.remove(member);
    }

    /** Wakes all members that sleep now, over the next ticks. */
    void hurry() {
        hurryUpToTick = lastTick;
    }

    /** Whether the next tick wakes no member. */
    boolean isIdle() {
        return !hasSleptSince(sleeping, hurryUpToTick) && !hasSleptSince(polled, lastTick + 1 - MIN_SLEEP_TICKS);
    }

    void onTick(long tick, Consumer<M> wake) {
        lastTick = tick;
        wakeOldest(sleeping, hurryUpToTick, HURRIED_WAKES_PER_TICK, wake);
        wakeOldest(polled, tick - MIN_SLEEP_TICKS, WAKES_PER_TICK, wake);
    }

    private void wakeOldest(SequencedMap<M, Long> members, long sinceTick, int maxCount, Consumer<M> wake) {
        for (int woken = 0; woken < maxCount && hasSleptSince(members, sinceTick); woken++) {
            M member = members.firstEntry().getKey();
            remove(member);
            wake.accept(member);
        }
    }

    private boolean hasSleptSince(SequencedMap<M, Long> members, long tick) {
        return !members.isEmpty() && members.firstEntry().getValue() <= tick;
    }
}
