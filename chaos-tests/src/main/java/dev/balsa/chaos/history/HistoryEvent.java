package dev.balsa.chaos.history;

import com.google.gson.annotations.SerializedName;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The event recorded in one line of a history. */
public sealed interface HistoryEvent {
    /** The process id of events that belong to no client. */
    int NO_PROCESS = -1;

    /** Returns the client's process id, or {@link #NO_PROCESS}. */
    default int process() {
        return NO_PROCESS;
    }

    /** A request is about to be sent; {@code operation} is unique in the history. */
    record Invoked(int process, long operation, Request request) implements HistoryEvent {}

    /** The operation definitely took effect. */
    record Succeeded(int process, long operation, String function, Response response) implements HistoryEvent {}

    /** The operation did not and will never take effect. */
    record Rejected(
            @SerializedName("p") int process,
            @SerializedName("op") long operation,
            @SerializedName("f") String function,
            @IfAbsent("''") String error)
            implements HistoryEvent {}

    /** The operation may have taken effect, or may do so later. */
    record Unknown(
            @SerializedName("p") int process,
            @SerializedName("op") long operation,
            @SerializedName("f") String function,
            @IfAbsent("''") String error)
            implements HistoryEvent {}

    /** The process manually assigned itself exactly these partitions. */
    record Assigned(@SerializedName("p") int process, List<String> partitions) implements HistoryEvent {}

    /** The process called seek on a partition. */
    record Sought(
            @SerializedName("p") int process,
            @SerializedName("k") String partition,
            long offset) implements HistoryEvent {}

    /**
     * A group assigned partitions to a member.
     *
     * @param generation the group generation, or {@link Response#NONE} if the protocol has none that is comparable
     *     between members
     */
    record Gained(
            @SerializedName("p") int process,
            String group,
            String member,
            @IfAbsent("-1") long generation,
            List<String> partitions)
            implements HistoryEvent {}

    /**
     * A member's partitions were revoked or lost.
     *
     * @param isLost whether they were lost, in which case other members may already own them
     */
    record Revoked(
            @SerializedName("p") int process, String group, String member, List<String> partitions, boolean isLost)
            implements HistoryEvent {}

    /**
     * The process began a transaction.
     *
     * @param transaction a number that is unique in the history
     */
    record Began(
            @SerializedName("p") int process,
            @SerializedName("txn") long transaction,
            @SerializedName("id") String transactionalId,
            int timeoutMs)
            implements HistoryEvent {}

    enum FaultPhase {
        @SerializedName("begin")
        BEGIN,
        @SerializedName("heal")
        HEAL,
        /** Injection failed, so the fault is not counted. */
        @SerializedName("failed")
        FAILED
    }

    /**
     * @param id the fault's id in its plan
     * @param fault the fault in plan syntax
     * @param target the target in plan syntax
     * @param brokers the affected brokers
     */
    record Fault(
            int id,
            FaultPhase phase,
            String fault,
            @IfAbsent("''") String target,
            @IfAbsent("[]") List<Integer> brokers)
            implements HistoryEvent {
        /** Returns the name of the fault kind, without arguments. */
        public String name() {
            int bracket = fault.indexOf('(');
            return bracket < 0 ? fault : fault.substring(0, bracket);
        }

        /** Whether a fault begins that the workloads can notice. A bootstrap crash precedes them. */
        public boolean disturbsWorkloads() {
            return phase == FaultPhase.BEGIN && !name().equals("bootstrap-crash");
        }
    }

    /** A broker leads a partition in this term. Partition {@code @metadata} is the controller quorum. */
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

    /** The final read of this partition has returned every record below this end that its isolation level shows. */
    record Drained(
            @SerializedName("k") String partition,
            @SerializedName("end") long endOffset,
            @IfAbsent("false") boolean readCommitted)
            implements HistoryEvent {
        public Drained(String partition, long endOffset) {
            this(partition, endOffset, false);
        }
    }

    /** A broker process exited. */
    record BrokerExited(
            int broker,
            @SerializedName("code") int exitCode,
            @SerializedName("expected") @IfAbsent("false") boolean isExpected)
            implements HistoryEvent {}

    /** A broker logged that one of its replicas has halted. */
    record ReplicaHalted(int broker, @SerializedName("k") String partition, String reason) implements HistoryEvent {}

    /** A client of this workload started. A workload that makes no progress voids the run. */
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

    /**
     * The final read of one replica of a compacted partition, compared with the writes.
     *
     * @param wrong one description for each key whose state is wrong
     */
    record KeysChecked(
            @SerializedName("k") String partition,
            int broker,
            @IfAbsent("[]") List<String> wrong) implements HistoryEvent {}

    /**
     * A fetch from a compacted partition, compared with the recent tombstones.
     *
     * @param missing one description for each tombstone that the response should have had
     */
    record TombstonesChecked(
            @SerializedName("k") String partition,
            @IfAbsent("[]") List<String> missing) implements HistoryEvent {}

    /**
     * A backup was verified, or a part of it was restored and compared with the original.
     *
     * @param wrong one description for each difference
     */
    record BackupChecked(
            String backup, String subject, @IfAbsent("[]") List<String> wrong) implements HistoryEvent {}

    /**
     * A queue was compared with what its consumers have seen.
     *
     * @param wrong one description for each violation
     */
    record QueueChecked(String group, @IfAbsent("[]") List<String> wrong) implements HistoryEvent {}

    /** From here on, the brokers may forget a producer, a transactional id or an offset that is idle this long. */
    record Expiry(long producerMs, long transactionalIdMs, long offsetsMs) implements HistoryEvent {}

    /**
     * A step of the run has failed, which makes the run inconclusive.
     *
     * @param health what cluster health reported afterwards, beyond what the cause says
     */
    record Aborted(String cause, @IfAbsent("[]") List<String> health) implements HistoryEvent {}

    /** Free text that the checkers ignore. */
    record Note(String text, @IfAbsent("null") @Nullable Integer broker) implements HistoryEvent {}
}
