package dev.balsa.chaos.plan;

/** A parameter of a {@link FaultKind}: a number in a range, or a choice between two words. */
public enum Parameter {
    /** The share of packets, calls or objects that are affected. */
    PERCENT(0, 100),
    DELAY_MS(0, 600_000),
    JITTER_MS(0, 600_000),
    KILOBITS_PER_SECOND(1, Integer.MAX_VALUE),
    RECORDS_PER_SECOND(1, 1_000_000),
    FLIPS(1, 1_000_000),
    SIZE_BYTES(1, Integer.MAX_VALUE),
    SIZE_MEBIBYTES(1, 1 << 20),
    /** The wall clock's speed, where 100 is normal, or the share of one core. */
    SPEED_PERCENT(1, 10_000),
    /**
     * In the simulator, the number of the disk operation that a crash interrupts; for a real process, the time after
     * its data directory appears, in units of 10 ms.
     */
    STEP(1, 1_000),
    /** The shift of the wall clock, negative for the past. The monotonic clock is unaffected. */
    JUMP_MS(Integer.MIN_VALUE, Integer.MAX_VALUE),
    /** The error of the wall clock, negative for the past. */
    ERROR_SECONDS(-1_000_000_000, 1_000_000_000),
    /** Whether packets from other brokers are dropped, or packets to them. */
    INBOUND("in", "out"),
    /** Whether the broker restarts with the wrong clock; at the plan's time 0, it has it from its first start. */
    AT_BOOT("boot", "running"),
    /** Whether healing corrects the clock, or it stays wrong until the run ends. */
    CORRECTED("corrected", "kept"),
    /** Whether a replica halts whenever it runs with its present log, or only once. */
    PERSISTENT("persistent", "transient"),
    /** Whether the fault hits the sender of a copy, or its receivers. */
    HITS_LEADER("leader", "learners"),
    /** Whether the brokers are killed, or cut off from the others. */
    KILLS("kill", "cut");

    private final int min;
    private final int max;
    private final String yes;
    private final String no;

    Parameter(int min, int max) {
        this.min = min;
        this.max = max;
        this.yes = "";
        this.no = "";
    }

    /** A choice, whose value is 1 for {@code yes} and 0 for {@code no}. */
    Parameter(String yes, String no) {
        this.min = 0;
        this.max = 1;
        this.yes = yes;
        this.no = no;
    }

    String format(int value) {
        return yes.isEmpty() ? Integer.toString(value) : value == 1 ? yes : no;
    }

    /** @throws IllegalArgumentException if the text is not a value of this parameter */
    int parse(FaultKind kind, String text) {
        if (yes.isEmpty()) {
            return PlanParser.number(kind.text(), text, min, max);
        }
        if (!text.equals(yes) && !text.equals(no)) {
            throw new IllegalArgumentException(kind.text() + " takes " + yes + " or " + no + ", not " + text);
        }
        return text.equals(yes) ? 1 : 0;
    }
}
