package dev.balsa.raft.runtime;

/**
 * When a listener needs its next tick if no event occurs. Most of a broker's thousands of groups are idle, and ticking
 * them would dominate their cost.
 *
 * @param delayNanos how long a quiescent group may sleep: 0 for not at all, {@link Long#MAX_VALUE} for no deadline
 * @param isIdle whether no request is waiting, so that a group that stays awake needs only a tick every half second
 * @param isPolled whether the listener waits for a change that no event announces. The host ticks a few such groups in
 *     turn while they sleep
 */
public record NextTick(long delayNanos, boolean isIdle, boolean isPolled) {
    /** The listener needs every tick. */
    public static final NextTick NOW = new NextTick(0, false, false);

    /** The listener has nothing to do until the next event. */
    public static final NextTick NEVER = new NextTick(Long.MAX_VALUE, true, false);

    /** Combines the needs of two parts of a listener. */
    public NextTick and(NextTick other) {
        return new NextTick(Math.min(delayNanos, other.delayNanos), isIdle && other.isIdle, isPolled || other.isPolled);
    }
}
