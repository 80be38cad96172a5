package dev.balsa.raft.runtime;

import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.function.Consumer;

/**
 * The groups of an event loop whose maintenance has no deadline. A fixed number of them is woken per tick, longest
 * asleep first, for what no event announces: expired records, a change of the disk's state. The cost is therefore
 * constant, and the delay grows with the number of groups. Event loop only.
 */
final class Sleepers<M> {
    static final int WAKES_PER_TICK = 16;
    static final int HURRIED_WAKES_PER_TICK = 256;

    /** Half a second by default, as for an idle group that is not quiescent. */
    private static final int MIN_SLEEP_TICKS = 10;

    /** The tick at which each member fell asleep, in that order. */
    private final SequencedMap<M, Long> sleeping = new LinkedHashMap<>();

    private long lastTick;
    private long hurryUpToTick = -1;

    void add(M member, long tick) {
        sleeping.putLast(member, tick);
    }

    void remove(M member) {
        sleeping.remove(member);
    }

    /** Wakes the members that sleep now at a higher rate. */
    void hurry() {
        hurryUpToTick = lastTick;
    }

    void onTick(long tick, Consumer<M> wake) {
        lastTick = tick;
        for (int woken = 0; !sleeping.isEmpty(); woken++) {
            long sinceTick = sleeping.firstEntry().getValue();
            boolean isDue = sinceTick <= hurryUpToTick
                    ? woken < HURRIED_WAKES_PER_TICK
                    : woken < WAKES_PER_TICK && tick - sinceTick >= MIN_SLEEP_TICKS;
            if (!isDue) {
                return;
            }
            wake.accept(sleeping.pollFirstEntry().getKey());
        }
    }
}
