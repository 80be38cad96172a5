package dev.balsa.raft.runtime;

import dev.balsa.raft.core.Effects;
import dev.balsa.raft.core.Input;
import dev.balsa.raft.core.RaftCore;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Lets one group skip event loop ticks. Ticking thousands of idle groups twenty times a second would dominate an idle
 * broker's CPU time, so ticks with nothing due are applied in bulk before the next input, and maintenance runs less
 * often. Event loop only.
 */
final class GroupTicks {
    /**
     * Maintenance interval of an idle group, half a second by default. Bounds the delay in noticing polled conditions
     * such as disk state.
     */
    private static final int IDLE_TICKS = 10;

    /** Bounds a sleep, so that tick arithmetic cannot overflow. */
    private static final long MAX_SLEEP_TICKS = Integer.MAX_VALUE;

    private final HostedGroup group;
    private final TickSchedule schedule;
    private final TickDeadlines<HostedGroup> deadlines;
    private final RaftCore core;
    private final int electionTicksMin;
    /** Null unless the group is running. */
    private TickDeadlines.@Nullable Slot<HostedGroup> slot;

    private long firstTick;
    private long coreDueTick;
    private long maintenanceDueTick;
    private long writeDueTick = TickDeadlines.NEVER;
    private boolean isSleeping;

    GroupTicks(
            HostedGroup group,
            TickSchedule schedule,
            TickDeadlines<HostedGroup> deadlines,
            RaftCore core,
            int electionTicksMin) {
        this.group = group;
        this.schedule = schedule;
        this.deadlines = deadlines;
        this.core = core;
        this.electionTicksMin = electionTicksMin;
    }

    void begin() {
        firstTick = schedule.tick() - core.tick();
        slot = deadlines.add(group);
    }

    void end() {
        if (slot != null) {
            deadlines.remove(slot);
            slot = null;
        }
    }

    /** Applies skipped ticks before stepping, so that timeouts count from the input's arrival. */
    void step(Input input, Effects effects) {
        catchUp(input instanceof Input.Tick ? 1 : 0);
        core.step(input, effects);
        coreDueTick = core.dueTick() == RaftCore.NEVER ? TickDeadlines.NEVER : firstTick + core.dueTick();
        updateDeadline();
    }

    /** Whether maintenance waits for an event or a deadline, and no event has woken it yet. */
    boolean isSleeping() {
        return isSleeping;
    }

    /** Sets the time after which a sleeping group's writes need maintenance, in place of the previous one. */
    void setWriteDeadline(long nanos) {
        if (writeDueTick <= schedule.tick()) {
            // The maintenance of this tick has yet to run.
            return;
        }
        // The current tick began earlier, and the deadline should have passed when the maintenance runs.
        long ticks = Math.ceilDiv(Math.max(0, nanos), schedule.tickNanos());
        long dueTick = ticks > MAX_SLEEP_TICKS ? TickDeadlines.NEVER : schedule.tick() + ticks + 1;
        // A write in every tick would otherwise keep an imminent deadline just ahead.
        writeDueTick = ticks <= 1 ? Math.min(writeDueTick, dueTick) : dueTick;
        updateDeadline();
    }

    /** Applies skipped ticks. Call before reading any tick-based value from the core. */
    void catchUp() {
        catchUp(0);
    }

    private void catchUp(int excludedTicks) {
        long ticks = schedule.tick() - firstTick - core.tick() - excludedTicks;
        if (slot != null && ticks > 0) {
            core.skipTicks(ticks);
        }
    }

    /** Whether the core must process the current tick. */
    boolean isCoreDue() {
        return schedule.tick() >= coreDueTick;
    }

    boolean isMaintenanceDue() {
        return schedule.tick() >= Math.min(maintenanceDueTick, writeDueTick);
    }

    /** @param isIdle whether maintenance can be deferred if no event occurs */
    void onMaintenanceDone(boolean isIdle) {
        isSleeping = false;
        writeDueTick = TickDeadlines.NEVER;
        maintenanceDueTick = schedule.tick() + (isIdle ? IDLE_TICKS : 1);
        updateDeadline();
    }

    /** Whether the core needs no ticks until its next input. */
    boolean isCoreAsleep() {
        return coreDueTick == TickDeadlines.NEVER;
    }

    /** Defers maintenance until the next event, or until this time has passed. */
    void sleep(long nanos) {
        long ticks = Math.max(1, Math.ceilDiv(nanos, schedule.tickNanos()));
        isSleeping = true;
        writeDueTick = TickDeadlines.NEVER;
        maintenanceDueTick = ticks > MAX_SLEEP_TICKS ? TickDeadlines.NEVER : schedule.tick() + ticks;
        updateDeadline();
    }

    /** Schedules maintenance for the next tick. */
    void wake() {
        isSleeping = false;
        maintenanceDueTick = 0;
        updateDeadline();
    }

    private void updateDeadline() {
        if (slot != null) {
            deadlines.setDue(slot, Math.min(coreDueTick, Math.min(maintenanceDueTick, writeDueTick)));
        }
    }

    /**
     * The end of the leader's read lease. The heartbeat round was sent after {@code quorumTick} began, and its
     * recipients wait at least the minimum election timeout before campaigning. One tick is subtracted because a
     * follower's next tick may come immediately.
     */
    OptionalLong leaseEndNanos(long quorumTick) {
        long tick = firstTick + quorumTick;
        return quorumTick < 0 || !schedule.isInHistory(tick)
                ? OptionalLong.empty()
                : OptionalLong.of(schedule.nanosOf(tick) + (electionTicksMin - 1L) * schedule.tickNanos());
    }
}
