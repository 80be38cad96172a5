package dev.balsa.chaos.workload;

import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.v1.AcknowledgeRequest;
import dev.balsa.proto.v1.AcknowledgeResult;
import dev.balsa.proto.v1.AcknowledgeType;
import dev.balsa.proto.v1.Acknowledgement;
import dev.balsa.proto.v1.DeleteRecordsRequest;
import dev.balsa.proto.v1.PartitionServiceGrpc;
import dev.balsa.proto.v1.Queue;
import dev.balsa.proto.v1.QueueServiceGrpc;
import dev.balsa.simulation.engine.Randomness;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Receives records and accepts, releases, rejects, renews, returns or abandons each. A poison record makes it release
 * or abandon the whole response. It acknowledges through any broker, late and repeatedly, and sometimes deletes the
 * records that it holds.
 */
final class RawQueueWorker extends RawQueueConsumer {
    private static final int MAX_TRIES = 4;

    RawQueueWorker(ClientProcess process, QueueLoad load, QueueLedger ledger) {
        super(process, load, ledger);
    }

    @Override
    public void act() {
        if (random.chance(0.03)) {
            describe();
            return;
        }
        long invokedMs = process.nowMs();
        PendingOperation operation = invoke(new Request.Admin("receive as " + queue.group()));
        call(
                QueueServiceGrpc.getReceiveMethod(),
                load.receive(queue, random.pick(List.of(1, 3, 10, 50, 200)), random.pick(List.of(0, 300, 1_500))),
                response -> {
                    operation.succeeded(new Response.Done());
                    load.coverage.count(Coverage.Event.QUEUE_DELIVERIES, response.getDeliveriesCount());
                    List<QueueAttempt> attempts = response.getDeliveriesList().stream()
                            .map(delivery -> ledger.onDelivered(delivery, invokedMs, process.nowMs()))
                            .toList();
                    attempts.forEach(attempt -> attempt.onWaited(response.getWaitedMs()));
                    onReceived(attempts);
                    endIteration();
                },
                failure -> {
                    operation.unknown(failure);
                    endIteration();
                });
    }

    private void describe() {
        long accepted = load.durableAttempts(ledger).stream()
                .filter(attempt -> attempt.hasReceipt() && attempt.isAccepted())
                .count();
        call(
                QueueServiceGrpc.getDescribeQueueMethod(),
                queue.describe(),
                response -> {
                    Queue state = response.getQueues(0);
                    if (state.getUnavailablePartitions() == 0
                            && state.getCounts().getAccepted() < accepted) {
                        report("wrong total: " + state.getCounts().getAccepted() + " records are accepted after "
                                + accepted + " confirmations");
                    }
                    endIteration();
                },
                _ -> endIteration());
    }

    private void onReceived(List<QueueAttempt> attempts) {
        if (random.chance(0.06)) {
            load.coverage.count(Coverage.Event.RECORDS_GIVEN_BACK, attempts.size());
            process.schedule(
                    random.chance(0.2) ? random.between(1, QueueLoad.LOCK_MS * 5 / 4) : 0,
                    () -> decideAll(attempts, AcknowledgeType.ACKNOWLEDGE_TYPE_RETURN));
        } else if (attempts.stream().anyMatch(attempt -> attempt.delivery.getRunAlone())) {
            start(attempts);
        } else {
            work(attempts);
        }
    }

    private void start(List<QueueAttempt> attempts) {
        long invokedMs = process.nowMs();
        attempts.forEach(QueueAttempt::onStartSent);
        send(
                attempts,
                request(attempts, AcknowledgeType.ACKNOWLEDGE_TYPE_START),
                (attempt, succeeded) -> {
                    if (succeeded) {
                        attempt.onRenewed(invokedMs);
                        load.coverage.count(Coverage.Event.RECORDS_RUN_ALONE);
                        work(List.of(attempt));
                    }
                },
                _ -> {});
    }

    private void decideAll(List<QueueAttempt> attempts, AcknowledgeType type) {
        attempts.forEach(
                attempt -> attempt.onDecided(Acknowledgement.newBuilder().setType(type), process.nowMs()));
        acknowledge(attempts, 1);
    }

    private void work(List<QueueAttempt> attempts) {
        if (isPoisoned(attempts)) {
            // Otherwise the consumer has crashed.
            if (random.chance(load.isConcurrent() ? 0.3 : 0.8)) {
                decideAll(attempts, AcknowledgeType.ACKNOWLEDGE_TYPE_RELEASE);
            }
            return;
        }
        List<QueueAttempt> quick = new ArrayList<>();
        List<QueueAttempt> slow = new ArrayList<>();
        for (QueueAttempt attempt : attempts) {
            if (!random.chance(0.02)) {
                (random.chance(0.06) ? slow : quick).add(attempt);
            }
        }
        process.schedule(random.between(0, 40), () -> finish(quick));
        if (!slow.isEmpty()) {
            hold(slow);
            if (queue.cleanup() == QueueLoad.Cleanup.DELETE_RECORDS && random.chance(0.1)) {
                deleteThrough(slow.getFirst().position());
            }
        }
    }

    private void deleteThrough(QueueAttempt.Position position) {
        DeleteRecordsRequest request = DeleteRecordsRequest.newBuilder()
                .setTarget(RawProduce.wire(queue.partitions().get(position.partition())))
                .setBeforeOffset(position.offset() + 1)
                .build();
        call(
                PartitionServiceGrpc.getDeleteRecordsMethod(),
                request,
                _ -> load.coverage.count(Coverage.Event.LOGS_TRIMMED),
                _ -> {});
    }

    /** Often acts just when the locks expire. */
    private void hold(List<QueueAttempt> attempts) {
        long ms = random.chance(0.25)
                ? QueueLoad.LOCK_MS + random.between(-15, 5)
                : random.between(1, QueueLoad.LOCK_MS * 5 / 4);
        process.schedule(ms, random.chance(0.35) ? () -> renew(attempts) : () -> finish(attempts));
    }

    private void renew(List<QueueAttempt> attempts) {
        long invokedMs = process.nowMs();
        send(
                attempts,
                request(attempts, AcknowledgeType.ACKNOWLEDGE_TYPE_RENEW),
                (attempt, succeeded) -> {
                    if (succeeded) {
                        attempt.onRenewed(invokedMs);
                        load.coverage.count(Coverage.Event.LOCKS_RENEWED);
                    }
                },
                _ -> hold(attempts));
    }

    private void finish(List<QueueAttempt> attempts) {
        writeResult(attempts, () -> decide(attempts));
    }

    private void decide(List<QueueAttempt> attempts) {
        for (QueueAttempt attempt : attempts) {
            var decision = Acknowledgement.newBuilder().setType(draw(random, attempt));
            if (decision.getType() == AcknowledgeType.ACKNOWLEDGE_TYPE_REJECT) {
                decision.setReason("cause of " + attempt.position());
            } else if (decision.getType() == AcknowledgeType.ACKNOWLEDGE_TYPE_RELEASE && random.chance(0.6)) {
                decision.setDelayMs(random.pick(List.of(0, 0, 500, 2_500)));
            }
            attempt.onDecided(decision, process.nowMs());
        }
        acknowledge(attempts, 1);
    }

    /** A record that has failed tends to fail again, so that some reach the delivery limit. */
    static AcknowledgeType draw(Randomness random, QueueAttempt attempt) {
        if (random.chance(attempt.count() == 1 ? 0.1 : 0.45)) {
            return AcknowledgeType.ACKNOWLEDGE_TYPE_RELEASE;
        }
        return random.chance(0.08) ? AcknowledgeType.ACKNOWLEDGE_TYPE_REJECT : AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT;
    }

    private void acknowledge(List<QueueAttempt> attempts, int tries) {
        var request = AcknowledgeRequest.newBuilder().setGroup(queue.group());
        attempts.forEach(attempt -> request.addAcknowledgements(attempt.decision()));
        send(
                attempts,
                request.build(),
                (attempt, succeeded) -> {
                    if (succeeded) {
                        attempt.onConfirmed(process.nowMs());
                    } else if (tries == 1) {
                        attempt.onReceiptRejected(process.nowMs());
                        load.coverage.count(Coverage.Event.STALE_RECEIPTS);
                    }
                },
                unresolved -> {
                    if (tries < MAX_TRIES && (!unresolved.isEmpty() || random.chance(0.05))) {
                        process.schedule(random.between(1, 600), () -> acknowledge(attempts, tries + 1));
                    } else if (random.chance(0.05)) {
                        contradict(
                                attempts.stream().filter(QueueAttempt::isLast).toList());
                    }
                });
    }

    private void contradict(List<QueueAttempt> finished) {
        send(
                finished,
                request(finished, AcknowledgeType.ACKNOWLEDGE_TYPE_RELEASE),
                (attempt, succeeded) -> {
                    if (succeeded) {
                        report("finished record: a release succeeded after " + attempt);
                    }
                },
                _ -> {});
    }

    private AcknowledgeRequest request(List<QueueAttempt> attempts, AcknowledgeType type) {
        return queue.acknowledge(
                attempts.stream().map(attempt -> attempt.delivery).toList(), type);
    }

    /**
     * @param onResult receives each final result, as whether it is a success
     * @param then receives the attempts without a final result; not called if there is nothing to send
     */
    private void send(
            List<QueueAttempt> attempts,
            AcknowledgeRequest request,
            BiConsumer<QueueAttempt, Boolean> onResult,
            Consumer<List<QueueAttempt>> then) {
        if (attempts.isEmpty()) {
            return;
        }
        if (random.chance(0.2)) {
            switchBroker();
        }
        call(
                QueueServiceGrpc.getAcknowledgeMethod(),
                request,
                response -> {
                    List<QueueAttempt> unresolved = new ArrayList<>();
                    for (int i = 0; i < attempts.size(); i++) {
                        AcknowledgeResult result = response.getResults(i);
                        if (FailedCall.of(result.getError()).is(ErrorReason.INVALID_RECEIPT)) {
                            report("lost lock: " + attempts.get(i) + ": "
                                    + result.getError().getMessage());
                        } else if (QueueSpec.isFinal(result)) {
                            onResult.accept(attempts.get(i), !result.hasError());
                        } else {
                            unresolved.add(attempts.get(i));
                        }
                    }
                    then.accept(unresolved);
                },
                _ -> then.accept(attempts));
    }
}
