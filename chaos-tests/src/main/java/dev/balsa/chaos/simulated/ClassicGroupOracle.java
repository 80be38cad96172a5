package dev.balsa.chaos.simulated;

import dev.balsa.chaos.coverage.Allowance;
import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.chaos.coverage.Invariant;
import dev.balsa.chaos.workload.Rollbacks;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Checks what the members of a classic group observe: a generation has one leader, one set of members and one
 * assignment, and a commit fails once a later generation has begun.
 */
final class ClassicGroupOracle {
    private record Generation(String leader, Set<String> members) {}

    private final Rollbacks rollbacks;
    private final Coverage coverage;
    private final Map<Long, Generation> generations = new HashMap<>();
    private final Map<Long, String> assignments = new HashMap<>();
    private long latestGeneration;
    private @Nullable String violation;

    ClassicGroupOracle(Rollbacks rollbacks, Coverage coverage) {
        this.rollbacks = rollbacks;
        this.coverage = coverage;
    }

    /** Ignores the generations that began during a rollback, which may be used again. */
    long latestGeneration() {
        return latestGeneration;
    }

    /** @param members instance ids for static members, whose member ids change within a generation */
    void onJoined(long generation, String leader, Set<String> members) {
        if (coverage.allows(Allowance.ROLLED_BACK_OPERATION, rollbacks.isActive())) {
            return;
        }
        latestGeneration = Math.max(latestGeneration, generation);
        Generation seen = new Generation(leader, members);
        Generation known = generations.computeIfAbsent(generation, _ -> seen);
        check(known.equals(seen), "generation " + generation + " is both " + known + " and " + seen);
    }

    /** @param assignment identifies the leader's sync request from which the member's share came */
    void onSynced(long generation, String assignment) {
        if (coverage.allows(Allowance.ROLLED_BACK_OPERATION, rollbacks.isActive())) {
            return;
        }
        String known = assignments.computeIfAbsent(generation, _ -> assignment);
        check(
                known.equals(assignment) && assignment.startsWith(generation + "/"),
                "members of generation " + generation + " received the assignments '" + known + "' and '" + assignment
                        + "'");
    }

    /** @param latestWhenSent the {@link #latestGeneration} when the commit was sent */
    void onCommitted(long generation, long latestWhenSent) {
        check(
                generation >= latestWhenSent,
                "a commit of generation " + generation + " was accepted after generation " + latestWhenSent
                        + " had begun");
    }

    private void check(boolean holds, String message) {
        coverage.count(Invariant.CLASSIC_GROUP);
        if (!holds && violation == null) {
            violation = message;
        }
    }

    /** Reports the first violation. Called late, so that the history has its final read. */
    void verify() {
        if (violation != null) {
            throw Invariant.CLASSIC_GROUP.violation(violation);
        }
    }
}
