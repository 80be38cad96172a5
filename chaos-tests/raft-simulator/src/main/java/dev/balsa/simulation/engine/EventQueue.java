package dev.balsa.simulation.engine;

import java.util.PriorityQueue;

/** A discrete-event scheduler with simulated time. Simultaneous events run in scheduling order. */
public final class EventQueue {
    private record Scheduled(long atUs, long order, Runnable action) implements Comparable<Scheduled> {
        @Override
        public int compareTo(Scheduled other) {
            return atUs != other.atUs ? Long.compare(atUs, other.atUs) : Long.compare(order, other.order);
        }
    }

    private final PriorityQueue<Scheduled> scheduled = new PriorityQueue<>();
    private final long maxEvents;
    private long nowUs;
    private long nextOrder;
    private long events;

    /** @param maxEvents the number of events after which the run fails as a livelock */
    public EventQueue(long maxEvents) {
        this.maxEvents = maxEvents;
    }

    public long nowUs() {
        return nowUs;
    }

    /** The number of events executed. */
    public long events() {
        return events;
    }

    public void in(long delayUs, Runnable action) {
        at(nowUs + delayUs, action);
    }

    /** Schedules an action. A time in the past means now. */
    public void at(long atUs, Runnable action) {
        scheduled.add(new Scheduled(Math.max(atUs, nowUs), nextOrder++, action));
    }

    /** Runs all events up to and including this time, and advances the clock to it. */
    public void runUntil(long untilUs) {
        while (true) {
            Scheduled next = scheduled.peek();
            if (next == null || next.atUs > untilUs) {
                nowUs = Math.max(nowUs, untilUs);
                return;
            }
            scheduled.remove();
            nowUs = next.atUs;
            if (++events > maxEvents) {
                throw new InvariantViolation("bounded-work", "more than " + maxEvents + " events: probable livelock");
            }
            next.action.run();
        }
    }
}
