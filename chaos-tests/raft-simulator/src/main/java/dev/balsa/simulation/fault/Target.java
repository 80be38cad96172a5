package dev.balsa.simulation.fault;

/**
 * Selects a fault's node. Resolved at injection time, so that a leader fault still hits the leader in a minimized plan.
 *
 * @param pick selects among the eligible nodes
 */
public record Target(Choice choice, int pick) {
    public enum Choice {
        /** The current leader, or any node if there is none. */
        LEADER,
        FOLLOWER,
        ANY
    }

    @Override
    public String toString() {
        return switch (choice) {
            case LEADER -> "leader";
            case FOLLOWER -> "follower#" + pick;
            case ANY -> "node#" + pick;
        };
    }
}
