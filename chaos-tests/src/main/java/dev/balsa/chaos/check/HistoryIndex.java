package dev.balsa.chaos.check;

import dev.balsa.chaos.coverage.Allowance;
import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.chaos.history.History;
import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.HistoryEvent.FaultPhase;
import dev.balsa.chaos.history.HistoryEvent.Phase;
import dev.balsa.chaos.history.HistoryFormatException;
import dev.balsa.chaos.history.HistoryHeader;
import dev.balsa.chaos.history.HistoryLine;
import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import dev.balsa.chaos.history.WorkloadProgress;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * The first pass over a history: indexes every sent record, the record at each offset, and the run's faults and phases
 * for the checkers.
 */
final class HistoryIndex {
    /** Sentinel for a record that had not been sent when it was read. */
    static final int INVENTED = Integer.MAX_VALUE;

    private final HistoryHeader header;
    private final StepCounter steps = new StepCounter();
    private final Records records = new Records(steps);
    private final Map<String, Integer> partitionNumbers = new TreeMap<>();
    private final List<PartitionLog> logs = new ArrayList<>();
    private final Transactions transactions = new Transactions();
    private final Elections elections = new Elections();
    private final DataLossFaults dataLossFaults = new DataLossFaults();
    private final RollbackPeriods rollbacks = new RollbackPeriods();
    private final Coverage allowances = new Coverage();
    private final Expiries expiries = new Expiries(allowances);
    private final Operations operations = new Operations();
    private final Map<Integer, Long> firstLineOfProcess = new HashMap<>();
    private final WorkloadProgress loads = new WorkloadProgress();
    private final Map<String, Integer> faultsByName = new TreeMap<>();
    private final Set<Integer> injectedFaults = new HashSet<>();
    private final List<HistoryEvent.Aborted> aborts = new ArrayList<>();
    private long recordsReturned;
    private long firstFaultLine;
    private long lastAcknowledgedLine;
    private long finalReadLine = Long.MAX_VALUE;
    private boolean hasEnded;
    private long endNs;
    private int faultCount;

    private HistoryIndex(HistoryHeader header) {
        this.header = header;
    }

    static HistoryIndex of(History history) throws IOException {
        HistoryIndex historyIndex = new HistoryIndex(history.header());
        history.forEach(historyIndex::line);
        historyIndex.complete();
        return historyIndex;
    }

    private void line(HistoryLine line) throws HistoryFormatException {
        steps.add(1);
        endNs = Math.max(endNs, line.timeNs());
        HistoryEvent event = line.event();
        if (event.process() != HistoryEvent.NO_PROCESS) {
            firstLineOfProcess.putIfAbsent(event.process(), line.number());
        }
        switch (event) {
            case HistoryEvent.Invoked invoked -> invoked(line, operations.invoked(line, invoked));
            case HistoryEvent.Succeeded ok ->
                succeeded(line, operations.completed(line, ok.process(), ok.operation(), ok.function()), ok.response());
            case HistoryEvent.Rejected fail ->
                rejected(line, operations.completed(line, fail.process(), fail.operation(), fail.function()));
            case HistoryEvent.Unknown info ->
                operations.completed(line, info.process(), info.operation(), info.function());
            case HistoryEvent.Fault fault -> fault(line, fault);
            case HistoryEvent.Elected elected -> elections.add(elected);
            case HistoryEvent.PhaseBegan(Phase phase) -> {
                if (phase == Phase.FINAL_READ) {
                    finalReadLine = Math.min(finalReadLine, line.number());
                }
                hasEnded |= phase == Phase.END;
            }
            case HistoryEvent.Drained(String partition, long end, boolean readCommitted) -> {
                if (readCommitted) {
                    log(partition).drainedCommitted(line.number());
                } else {
                    log(partition).drained(end, line.number());
                }
            }
            case HistoryEvent.Began began -> {
                transactions.began(line, began);
                expiries.began(line, began);
            }
            case HistoryEvent.Aborted aborted -> aborts.add(aborted);
            case HistoryEvent.Expiry expiry -> expiries.add(line, expiry);
            case HistoryEvent.Joined(int process, String load) -> loads.joined(process, load);
            case HistoryEvent.Assigned _,
                    HistoryEvent.Sought _,
                    HistoryEvent.Gained _,
                    HistoryEvent.Revoked _,
                    HistoryEvent.BrokerExited _,
                    HistoryEvent.ReplicaHalted _,
                    HistoryEvent.HealthChecked _,
                    HistoryEvent.KeysChecked _,
                    HistoryEvent.BackupChecked _,
                    HistoryEvent.QueueChecked _,
                    HistoryEvent.TombstonesChecked _,
                    HistoryEvent.Note _ -> {}
        }
    }

    private void invoked(HistoryLine line, Operation operation) throws HistoryFormatException {
        transactions.invoked(line, operation);
        expiries.invoked(operation);
        rollbacks.onInvoked(
                line.number(), operation.process(), firstLineOfProcess.getOrDefault(operation.process(), 0L));
        if (operation.request() instanceof Request.Send send) {
            int partition = number(send.partition());
            Transaction transaction = transactions.find(send.transaction());
            for (long value : send.values()) {
                steps.add(1);
                if (!records.sent(value, partition, line.number(), send, transaction)) {
                    throw Operations.malformed(line, "value " + value + " is sent twice");
                }
            }
        }
    }

    private void succeeded(HistoryLine line, Operation operation, Response response) throws HistoryFormatException {
        loads.succeeded(operation.process(), firstFaultLine > 0);
        transactions.succeeded(line.number(), operation, response);
        expiries.succeeded(line, operation);
        switch (response) {
            case Response.Sent sent -> acknowledged(line, (Request.Send) operation.request(), sent);
            case Response.Polled polled -> {
                for (Response.Batch batch : polled.batches()) {
                    polled(line, operation, batch);
                }
            }
            case Response.Done _, Response.Offsets _, Response.Owned _, Response.EndOffset _, Response.Value _ -> {}
        }
    }

    private void acknowledged(HistoryLine line, Request.Send send, Response.Sent sent) throws HistoryFormatException {
        if (sent.offsets().length != 0 && sent.offsets().length != send.values().length) {
            throw Operations.malformed(
                    line, sent.offsets().length + " offsets for " + send.values().length + " records");
        }
        lastAcknowledgedLine = line.number();
        log(send.partition()).acknowledged();

        for (int i = 0; i < send.values().length; i++) {
            records.acknowledged(records.ofValue(send.values()[i]), line.number(), sent, i);
        }
    }

    private void rejected(HistoryLine line, Operation operation) {
        transactions.rejected(line.number(), operation);
        if (operation.request() instanceof Request.Send send) {
            for (long value : send.values()) {
                records.rejected(records.ofValue(value), line.number());
            }
        }
    }

    private void polled(HistoryLine line, Operation poll, Response.Batch batch) {
        int partition = number(batch.partition());
        PartitionLog log = logs.get(partition);
        boolean isFinal = isFinalReader(poll.process());
        boolean readCommitted = ((Request.Poll) poll.request()).readCommitted();
        recordsReturned += batch.values().length;
        steps.add(batch.values().length);
        for (int i = 0; i < batch.values().length; i++) {
            int record = records.ofValue(batch.values()[i]);
            if (record == Records.NONE || records.partition(record) != partition) {
                log.observe(batch.offsets()[i], INVENTED);
            } else {
                records.read(record, line.number(), batch.offsets()[i], isFinal, readCommitted);
                Transaction transaction = records.transaction(record);
                if (readCommitted && transaction != null) {
                    transaction.seen(line.number());
                }
                log.observe(batch.offsets()[i], record);
            }
        }
    }

    private void fault(HistoryLine line, HistoryEvent.Fault fault) {
        dataLossFaults.add(line.number(), fault);
        rollbacks.add(line.number(), fault);

        if (fault.phase() == FaultPhase.BEGIN) {
            faultCount++;
            injectedFaults.add(fault.id());
            faultsByName.merge(fault.name(), 1, Integer::sum);
            if (firstFaultLine == 0 && fault.disturbsWorkloads()) {
                firstFaultLine = line.number();
            }
        }
    }

    /** Adds acknowledged offsets last, so that polled records take precedence. */
    private void complete() {
        for (int record = 0; record < records.count(); record++) {
            steps.add(1);
            if (records.hasReliableAckedOffset(record)) {
                logs.get(records.partition(record)).observe(records.ackedOffset(record), record);
            }
        }
        logs.forEach(log -> log.complete(offset -> isVisible(log.recordAt(offset), offset)));
        logs.forEach(this::countInterleavings);
    }

    /** Counts the records of a transaction that follow a record of another one in the same partition. */
    private void countInterleavings(PartitionLog log) {
        Set<Transaction> started = new HashSet<>();
        Transaction previous = null;
        for (long offset : log.offsets()) {
            int record = log.recordAt(offset);
            Transaction current = record == INVENTED ? null : records.transaction(record);
            if (current != null && !current.equals(previous)) {
                allowances.count(Allowance.INTERLEAVED_TRANSACTIONS, started.add(current) ? 0 : 1);
                previous = current;
            }
        }
    }

    /** Whether a committed read must return this copy of the record. */
    private boolean isVisible(int record, long offset) {
        Transaction transaction = record == INVENTED ? null : records.transaction(record);
        return transaction == null || (transaction.isCommitted() && records.visibleOffset(record) == offset);
    }

    private int number(String partition) {
        Integer known = partitionNumbers.get(partition);
        if (known != null) {
            return known;
        }
        logs.add(new PartitionLog(partition, steps));
        partitionNumbers.put(partition, logs.size() - 1);
        return logs.size() - 1;
    }

    /** Returns a partition's log, which is empty for an unknown partition. */
    PartitionLog log(String partition) {
        return logs.get(number(partition));
    }

    /** Returns all logs, indexed by the partition numbers in {@link Records}. */
    List<PartitionLog> logs() {
        return logs;
    }

    HistoryHeader header() {
        return header;
    }

    Records records() {
        return records;
    }

    Transactions transactions() {
        return transactions;
    }

    StepCounter steps() {
        return steps;
    }

    Elections elections() {
        return elections;
    }

    RollbackPeriods rollbacks() {
        return rollbacks;
    }

    /** Returns the counts of the exceptions that the checkers have accepted. */
    Coverage allowances() {
        return allowances;
    }

    Expiries expiries() {
        return expiries;
    }

    DataLossFaults dataLossFaults() {
        return dataLossFaults;
    }

    /** Whether the process started during the final read. Older consumers may return records buffered long before. */
    boolean isFinalReader(int process) {
        return firstLineOfProcess.getOrDefault(process, 0L) > finalReadLine;
    }

    /** Returns the line at which the final read began, or {@code Long.MAX_VALUE}. */
    long finalReadLine() {
        return finalReadLine;
    }

    WorkloadProgress loads() {
        return loads;
    }

    long recordsReturned() {
        return recordsReturned;
    }

    int faultCount() {
        return faultCount;
    }

    Map<String, Integer> faultsByName() {
        return faultsByName;
    }

    /** Returns the plan ids of the injected faults. */
    Set<Integer> injectedFaults() {
        return injectedFaults;
    }

    boolean wasAcknowledgedAfterFirstFault() {
        return lastAcknowledgedLine > firstFaultLine;
    }

    /** Returns the line of the first fault under load, or 0. */
    long firstFaultLine() {
        return firstFaultLine;
    }

    List<HistoryEvent.Aborted> aborts() {
        return aborts;
    }

    boolean hasEnded() {
        return hasEnded;
    }

    long endNs() {
        return endNs;
    }
}
