package dev.balsa.bench.leaderkills;

import java.util.List;

/** One injected fault and the resulting acknowledgement gaps per partition. */
record Trial(Kind kind, List<Double> ownGapsMs, List<Double> otherGapsMs) {
    enum Kind {
        /** The control: no fault, with the same duration and spacing as a real trial. */
        CONTROL("nothing"),
        LEADER("leader killed"),
        LEADER_AND_CONTROLLER("leader killed, active controller too"),
        FROZEN("leader frozen (SIGSTOP)");

        private final String text;

        Kind(String text) {
            this.text = text;
        }

        String text() {
            return text;
        }
    }

    /** Returns the longest gap among the partitions that the victim led. */
    double ownWorstMs() {
        return worst(ownGapsMs);
    }

    double otherWorstMs() {
        return worst(otherGapsMs);
    }

    private static double worst(List<Double> gapsMs) {
        return gapsMs.stream().mapToDouble(Double::doubleValue).max().orElse(0);
    }
}
