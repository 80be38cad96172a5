package dev.balsa.raft.runtime;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * The next due tick of each group of an event loop. A single array avoids loading thousands of groups into the CPU
 * cache twenty times a second. Event loop only.
 */
final class TickDeadlines<M> {
    /** The due tick of a member without a deadline. It leaves the array, so that it costs nothing per tick. */
    static final long NEVER = Long.MAX_VALUE;

    private static final int ABSENT = -1;

    /** A handle to a member's array position, which changes on removals. */
    static final class Slot<M> {
        private final M member;
        private int index;

        private Slot(M member, int index) {
            this.member = member;
            this.index = index;
        }
    }

    private final List<Slot<M>> slots = new ArrayList<>();
    private long[] dueTicks = new long[16];
    private long earliestTick = NEVER;

    /** Adds a member that is due immediately. */
    Slot<M> add(M member) {
        Slot<M> slot = new Slot<>(member, ABSENT);
        setDue(slot, 0);
        return slot;
    }

    /** Fills the gap with the last member. */
    void remove(Slot<M> slot) {
        if (slot.index == ABSENT) {
            return;
        }
        Slot<M> last = slots.removeLast();
        if (last != slot) {
            dueTicks[slot.index] = dueTicks[last.index];
            slots.set(slot.index, last);
            last.index = slot.index;
        }
        slot.index = ABSENT;
    }

    void setDue(Slot<M> slot, long tick) {
        if (tick == NEVER) {
            remove(slot);
            return;
        }
        if (slot.index == ABSENT) {
            slot.index = slots.size();
            slots.add(slot);
            if (slots.size() > dueTicks.length) {
                dueTicks = Arrays.copyOf(dueTicks, dueTicks.length * 2);
            }
        }
        dueTicks[slot.index] = tick;
        earliestTick = Math.min(earliestTick, tick);
    }

    /** No member is due before this tick. */
    long earliestTick() {
        return earliestTick;
    }

    /** The members due at or before this tick. */
    List<M> due(long tick) {
        if (tick < earliestTick) {
            return List.of();
        }
        earliestTick = NEVER;
        List<M> due = new ArrayList<>();
        for (int i = 0; i < slots.size(); i++) {
            earliestTick = Math.min(earliestTick, dueTicks[i]);
            if (dueTicks[i] <= tick) {
                due.add(slots.get(i).member);
            }
        }
        return due;
    }
}
