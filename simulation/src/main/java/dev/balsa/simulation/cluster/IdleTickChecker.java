package dev.balsa.simulation.cluster;

import dev.balsa.raft.core.Effects;
import dev.balsa.raft.core.Input;
import dev.balsa.raft.core.RaftCore;

/**
 * Checks that ticks before {@link RaftCore#dueTick} have no effects. A broker skips those ticks, so a timeout among
 * them would fire late.
 */
final class IdleTickChecker {
    private IdleTickChecker() {}

    static void step(RaftCore core, Input input, Effects effects) {
        boolean isIdle = input instanceof Input.Tick && core.tick() + 1 < core.dueTick() && effects.isEmpty();
        core.step(input, effects);
        if (isIdle && !effects.isEmpty()) {
            throw new IllegalStateException("tick " + core.tick() + " precedes the due tick but had effects");
        }
    }
}
