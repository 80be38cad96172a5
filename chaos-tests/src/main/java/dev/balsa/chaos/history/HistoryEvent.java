package dev.balsa.chaos.history;

import com.google.gson.annotations.SerializedName;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** What happened, in the order of the lines of a history. */
public sealed interface HistoryEvent {
    /** Of an event that happened to no client. */
    int NOBODY = -1;

    /** The client that did it, {@link #NOBODY} for the others. */
    default int process() {
        return NOBODY;
    }

    /** A request is about to leave; {@code operation} is unique in the history. */
    record Invoked(int process, long operation, Request request) implements HistoryEvent {}

    /** It certainly happened. */
    record Succeeded(int process, long operation, String function, Answer answer) implements HistoryEvent {}

    /** It certainly did not happen and never will. */
    record Refused(
            @SerializedName("p") int process,
            @SerializedName("op") long operation,
            @SerializedName("f") String function,
            @IfAbsent("''") String error)
            implements HistoryEvent {}

    /** Whether it happened, or still will, is unknown. */
    record Unknown(
            @SerializedName("p") int process,
            @SerializedName("op") long operation,
            @SerializedName("f") String function,
            @IfAbsent("''") String error)
            implements HistoryEvent {}

    /** The process reads exactly these partitions from now on, by its own choice. */
    record Assigned(@SerializedName("p") int process, List<String> partitions) implements HistoryEvent {}

    /** The process goes on at this offset of a partition, by its own choice. */
    record Sought(
            @SerializedName("p") int process,
            @SerializedName("k") String partition,
            long offset) implements HistoryEvent {}

    /**
     * A group gave partitions to a member.
     *
     * @param generation the same number for everything that the group gave in one generation; {@link Answer#NONE} if the group
     *     protocol has no number that is comparable between members
     */
    record Gained(
            @SerializedName("p") int process,
            String group,
            String member,
            @IfAbsent("-1") long generation,
            List<String> partitions)
            implements HistoryEvent {}

    /**
     * A member gave partitions back, or learned that they are not its own any more.
     *
     * @param isLost it was not asked: others may have owned them before this moment
     */
    record GaveUp(
            @SerializedName("p") int process, String group, String member, List<String> partitions, boolean isLost)
            implements HistoryEvent {}

    enum FaultPhase {
        @SerializedName("begin")
        BEGIN,
        @SerializedName("heal")
        HEAL,
        /** It could not be injected, and counts for nothing. */
        @SerializedName("failed")
        FAILED
    }

    /**
     * @param id the fault's number in its plan
     * @param fault and {@code target}: as in the plan's text
     * @param brokers whom it hit
     */
    record Fault(
            int id,
            FaultPhase phase,
            String fault,
            @IfAbsent("''") String target,
            @IfAbsent("[]") List<Integer> brokers)
            implements HistoryEvent {
        /** Of its kind, without what stands in brackets. */
        public String name() {
            int bracket = fault.indexOf('(');
            return bracket < 0 ? fault : fault.substring(0, bracket);
        }
    }

    /** A broker leads a partition in this term. Partition {@code @metadata} is the group of the controllers. */
    record Elected(@SerializedName("k") String partition, int broker, long term) implements HistoryEvent {}

    enum Phase {
        /** Traffic without faults. */
        @SerializedName("quiet")
        QUIET,
        @SerializedName("faults")
        FAULTS,
        /** Every fault is healed; partitions have to recover from here on. */
        @SerializedName("healed")
        HEALED,
        /** Fresh readers read every partition from its beginning. */
        @SerializedName("final-read")
        FINAL_READ,
        @SerializedName("end")
        END
    }

    record PhaseBegan(Phase phase) implements HistoryEvent {}

    /** The final read of this partition has returned every record below this end. */
    record Drained(
            @SerializedName("k") String partition,
            @SerializedName("end") long endOffset) implements HistoryEvent {}

    /** A broker's process ended. */
    record BrokerExited(
            int broker,
            @SerializedName("code") int exitCode,
            @SerializedName("expected") @IfAbsent("false") boolean isExpected)
            implements HistoryEvent {}

    /** A client begins its work, as part of this load; a load that got nothing done proves nothing. */
    record Joined(@SerializedName("p") int process, String load) implements HistoryEvent {}

    /**
     * The result of {@code cluster health}, next to the state that the harness observed directly.
     *
     * @param reportsDivergence whether the response named a diverged replica
     * @param atRisk one description for each partition with three replicas that would not have
     *     survived the loss of one broker
     */
    record HealthChecked(
            @SerializedName("healthy") boolean isHealthy,
            @SerializedName("diverged") @IfAbsent("false") boolean reportsDivergence,
            @IfAbsent("[]") List<String> atRisk)
            implements HistoryEvent {}

    /** Anything for people. */
    record Note(String text, @IfAbsent("null") @Nullable Integer broker) implements HistoryEvent {}
}
