package dev.balsa.chaos.workload;

import dev.balsa.chaos.coverage.Allowance;
import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.proto.v1.AcknowledgeType;
import dev.balsa.proto.v1.Acknowledgement;
import dev.balsa.proto.v1.Delivery;
import dev.balsa.proto.v1.Queue;
import dev.balsa.proto.v1.QueueCounts;
import dev.balsa.proto.v1.QueueServiceGrpc;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/** Drains the queues of a healthy cluster whose writers have stopped, checks them, and records the results. */
public record QueueAudit(QueueLoad load, ScriptedClient client) {
    /** Checks the cluster that ran the workload, which must also complete a {@link QueueLifecycle}. */
    public void original(Runnable then) {
        forEachQueue(
                (ledger, next) -> drain(ledger, drained -> {
                    load.report(ledger.queue(), violations(ledger, drained));
                    load.coverage.count(Allowance.REPEATED_DEAD_LETTER, drained.repeatedDeadLetters());
                    load.coverage.count(Allowance.ESTIMATED_BACKLOG);
                    load.coverage.count(
                            Allowance.COMPACTED_BEFORE_DELIVERY,
                            drained.compactedAfterReturn(ledger.attempts()).size());
                    QueueCounts counts = drained.counts();
                    load.coverage.count(Coverage.Event.RECORDS_ACCEPTED, counts.getAccepted());
                    load.coverage.count(Coverage.Event.REDELIVERIES, counts.getRedelivered());
                    load.coverage.count(Coverage.Event.DEAD_LETTERS, counts.getDeadLettered());
                    load.coverage.count(Coverage.Event.RECORDS_DROPPED, counts.getDropped());
                    load.coverage.count(Coverage.Event.RECORDS_EXPIRED_IN_QUEUES, counts.getExpired());
                    next.run();
                }),
                () -> completeLifecycle(then));
    }

    private List<String> violations(QueueLedger ledger, DrainedQueue drained) {
        if (!load.coverage.allows(Allowance.QUEUE_BEFORE_ROLLBACK, !load.firstNewOffsets.isEmpty())) {
            List<String> wrong = drained.violations(ledger.attempts());
            if (load.isConcurrent()) {
                wrong.addAll(drained.innocentDeadLetters(ledger.attempts()));
            }
            return wrong;
        }
        return drained.violationsOfNewRecords(
                load.durableAttempts(ledger),
                partition -> load.firstNewOffsets.getOrDefault(
                        ledger.queue().partitions().get(partition), 0L),
                load.firstNewOffsets.getOrDefault(load.deadLetters.partition(0), 0L));
    }

    private void completeLifecycle(Runnable then) {
        new QueueLifecycle(
                        load,
                        client,
                        /* maxPauseMs= */ 0,
                        isComplete -> {
                            if (isComplete) {
                                client.rest();
                                then.run();
                            } else {
                                completeLifecycle(then);
                            }
                        })
                .start();
    }

    /** Checks a cluster that has restored this backup. The workload must have {@link QueueLoad.Variant#RESULTS}. */
    public void restored(BackupLoad backups, String backupId, Runnable then) {
        long beganMs = backups.beganMs(backupId);
        PartitionContents.read(
                client,
                Objects.requireNonNull(load.results).partition(0),
                Long.MAX_VALUE,
                results -> forEachQueue(
                        (ledger, next) ->
                                restored(ledger, beganMs, backups.precedesRollbacks(backupId), results.end(), next),
                        then));
    }

    private void restored(
            QueueLedger original, long beganMs, boolean precedesRollbacks, long resultsEnd, Runnable then) {
        QueueSpec queue = original.queue();
        QueueLedger copy = new QueueLedger(queue);
        queue.describe(client, state -> {
            if (state.getCounts().getLocked() > 0
                    || state.getKeyOrdered() != queue.isOrdered()
                    || !state.getDeadLetterTopic().equals(queue.deadLetterTopic())) {
                load.report(queue, List.of("the restore has locks or other options: " + state));
            }
            tryOldReceipts(
                    original,
                    () -> drain(copy, drained -> {
                        load.check(copy);
                        if (!load.coverage.allows(Allowance.QUEUE_BEFORE_ROLLBACK, !precedesRollbacks)) {
                            load.report(
                                    queue,
                                    drained.violationsOfRestore(
                                            original.attempts(), copy.attempts(), beganMs, resultsEnd));
                        }
                        load.coverage.count(
                                Coverage.Event.DELIVERIES_AFTER_RESTORES,
                                copy.attempts().size());
                        then.run();
                    }));
        });
    }

    private void tryOldReceipts(QueueLedger original, Runnable then) {
        List<QueueAttempt> attempts = original.attempts().stream().limit(10_000).toList();
        accept(
                original.queue(),
                attempts,
                accepted -> load.report(original.queue(), List.of("the restore accepts the receipt of " + accepted)),
                then);
    }

    private void forEachQueue(BiConsumer<QueueLedger, Runnable> check, Runnable then) {
        load.admitDeadLetters(client, /* admits= */ true, () -> forEach(0, check, then));
    }

    private void forEach(int index, BiConsumer<QueueLedger, Runnable> check, Runnable then) {
        if (index < load.ledgers.size()) {
            check.accept(load.ledgers.get(index), () -> forEach(index + 1, check, then));
        } else {
            client.rest();
            then.run();
        }
    }

    private void drain(QueueLedger ledger, Consumer<DrainedQueue> then) {
        QueueSpec queue = ledger.queue();
        long invokedMs = client.process.nowMs();
        client.ask(QueueServiceGrpc.getReceiveMethod(), load.receive(queue, 1_000, 200), response -> {
            long nowMs = client.process.nowMs();
            List<QueueAttempt> attempts = response.getDeliveriesList().stream()
                    .map(delivery -> ledger.onDelivered(delivery, invokedMs, nowMs))
                    .toList();
            attempts.forEach(attempt -> attempt.onDecided(
                    Acknowledgement.newBuilder().setType(AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT), nowMs));
            if (attempts.isEmpty()) {
                queue.describe(client, state -> read(ledger, state, new ArrayList<>(), then));
            } else {
                accept(
                        queue,
                        attempts,
                        attempt -> attempt.onConfirmed(client.process.nowMs()),
                        () -> drain(ledger, then));
            }
        });
    }

    private void accept(QueueSpec queue, List<QueueAttempt> attempts, Consumer<QueueAttempt> accepted, Runnable then) {
        List<Delivery> deliveries =
                attempts.stream().map(attempt -> attempt.delivery).toList();
        client.ask(
                QueueServiceGrpc.getAcknowledgeMethod(),
                queue.acknowledge(deliveries, AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT),
                response -> {
                    IntStream.range(0, attempts.size())
                            .filter(i -> !response.getResults(i).hasError())
                            .mapToObj(attempts::get)
                            .forEach(accepted);
                    if (response.getResultsList().stream().allMatch(QueueSpec::isFinal)) {
                        then.run();
                    }
                });
    }

    /** Drains again if the queue has a backlog, or if a transaction has kept it from the end of a partition. */
    private void read(QueueLedger ledger, Queue state, List<PartitionContents> logs, Consumer<DrainedQueue> then) {
        QueueSpec queue = ledger.queue();
        if (state.getCounts().getBacklog() > 0
                || (!logs.isEmpty()
                        && logs.getLast().end()
                                != state.getPartitions(logs.size() - 1).getEndOffset())) {
            client.blame(() -> "the queue is not drained: " + state);
            drain(ledger, then);
        } else if (logs.size() < queue.partitions().size()) {
            PartitionContents.read(client, queue.partitions().get(logs.size()), Long.MAX_VALUE, log -> {
                logs.add(log);
                read(ledger, state, logs, then);
            });
        } else {
            PartitionContents.read(
                    client,
                    load.deadLetters.partition(0),
                    Long.MAX_VALUE,
                    deadLetterLog -> then.accept(new DrainedQueue(
                            queue, state.getCounts(), logs, deadLetterLog.all().values())));
        }
    }
}
