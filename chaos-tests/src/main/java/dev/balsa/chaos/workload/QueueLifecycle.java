package dev.balsa.chaos.workload;

import com.google.protobuf.ByteString;
import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.chaos.history.AckLevel;
import dev.balsa.client.TopicPartition;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.common.record.DeadLetterOrigin;
import dev.balsa.proto.v1.AcknowledgeRequest;
import dev.balsa.proto.v1.AcknowledgeResult;
import dev.balsa.proto.v1.AcknowledgeType;
import dev.balsa.proto.v1.ConfigServiceGrpc;
import dev.balsa.proto.v1.CreateTopicRequest;
import dev.balsa.proto.v1.DeleteQueueRequest;
import dev.balsa.proto.v1.DeleteTopicRequest;
import dev.balsa.proto.v1.Delivery;
import dev.balsa.proto.v1.PartitionWrite;
import dev.balsa.proto.v1.PartitionWriteResult;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import dev.balsa.proto.v1.QueueCounts;
import dev.balsa.proto.v1.QueueReset;
import dev.balsa.proto.v1.QueueServiceGrpc;
import dev.balsa.proto.v1.Record;
import dev.balsa.proto.v1.RecordHeader;
import dev.balsa.proto.v1.RedriveQueueRequest;
import dev.balsa.proto.v1.ResetQueueRequest;
import dev.balsa.proto.v1.TopicServiceGrpc;
import io.grpc.MethodDescriptor;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.LongStream;

/**
 * Takes a new queue through a dead letter and a forged one, a redrive, a reset, and the deletion and recreation of it
 * or its topic. A failed change may take effect at any later time, so it ends the checks early.
 */
final class QueueLifecycle {
    private static final int RECORDS = 4;
    private static final long FORGED_VALUE = RECORDS;
    private static final int LOCK_MS = 60_000;
    private static final RecordHeader HEADER = header("trace", "1");

    private final QueueLoad load;
    private final ScriptedClient client;
    private final long maxPauseMs;
    private final Consumer<Boolean> onEnd;
    private final QueueSpec queue;
    private final long beganMs;
    private String topicId = "";

    /**
     * @param maxPauseMs lets faults happen between the steps
     * @param onEnd receives whether all steps were taken
     */
    QueueLifecycle(QueueLoad load, ScriptedClient client, long maxPauseMs, Consumer<Boolean> onEnd) {
        this.load = load;
        this.client = client;
        this.maxPauseMs = maxPauseMs;
        this.onEnd = onEnd;
        this.beganMs = client.process.nowMs();
        String name = TopicChurn.name(load.jobs.topic(), client.process.number() + "-" + beganMs);
        this.queue = new QueueSpec(
                name,
                List.of(new TopicPartition(name, 0)),
                QueueLoad.Cleanup.NONE,
                load.deadLetters.topic(),
                /* isOrdered= */ false,
                /* readCommitted= */ false,
                /* hasLibraries= */ false);
    }

    /** Returns a client that runs one lifecycle after another. */
    static RawClient repeating(ClientProcess process, QueueLoad load) {
        ScriptedClient client = new ScriptedClient(process, load.jobs);
        repeat(load, client);
        return client;
    }

    private static void repeat(QueueLoad load, ScriptedClient client) {
        client.pause(
                client.random.between(1, 4_000),
                () -> new QueueLifecycle(load, client, /* maxPauseMs= */ 300, _ -> repeat(load, client)).start());
    }

    void start() {
        change(
                ConfigServiceGrpc.getAlterConfigsMethod(),
                queue.configure(Map.of("share.record.lock.duration.ms", LOCK_MS)),
                _ -> fillTopic(() -> forge(() -> receive(0, this::resetWhileLocked))));
    }

    private void fillTopic(Runnable then) {
        PartitionWrite.Builder write = RawProduce.write(
                queue.partitions().getFirst(), LongStream.range(0, RECORDS).toArray());
        write.getRecordsBuilder().getRecordsBuilder(0).addHeaders(HEADER);
        change(
                TopicServiceGrpc.getCreateTopicMethod(),
                CreateTopicRequest.newBuilder()
                        .setName(queue.topic())
                        .setPartitions(1)
                        .build(),
                created -> {
                    topicId = created.getTopic().getTopicId();
                    change(ProduceServiceGrpc.getProduceMethod(), RawProduce.request(AckLevel.ALL, write), response -> {
                        PartitionWriteResult result = response.getResults(0);
                        continueIf(!result.hasError() && result.getAppended().getBaseOffset() == 0, result, then);
                    });
                });
    }

    /** Writes a record with the headers that a redrive reads. The dead-letter topic may reject it for its size. */
    private void forge(Runnable then) {
        PartitionWrite.Builder write = RawProduce.write(load.deadLetters.partition(0), new long[] {FORGED_VALUE});
        write.getRecordsBuilder()
                .getRecordsBuilder(0)
                .addHeaders(header("__dlq.errors.topic", queue.topic()))
                .addHeaders(header("__dlq.errors.partition", "0"))
                .addHeaders(header("__dlq.errors.group", queue.group()))
                .addHeaders(header(DeadLetterOrigin.HEADER, queue.topic() + " " + topicId));
        change(ProduceServiceGrpc.getProduceMethod(), RawProduce.request(AckLevel.ALL, write), _ -> then.run());
    }

    private static RecordHeader header(String key, String value) {
        return RecordHeader.newBuilder()
                .setKey(key)
                .setValue(ByteString.copyFromUtf8(value))
                .build();
    }

    private void resetWhileLocked(List<Delivery> first) {
        reset(result -> {
            expect(result.hasError(), "a reset succeeded despite locks");
            continueIf(
                    FailedCall.of(result.getError()).is(ErrorReason.GROUP_NOT_EMPTY), result, () -> rejectOne(first));
        });
    }

    private void rejectOne(List<Delivery> first) {
        var request = queue.acknowledge(first, AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT).toBuilder();
        request.getAcknowledgementsBuilder(0).setType(AcknowledgeType.ACKNOWLEDGE_TYPE_REJECT);
        acknowledge(
                request.build(),
                _ -> queue.describe(client, state -> {
                    QueueCounts counts = state.getCounts();
                    expect(
                            counts.getAccepted() == RECORDS - 1 && counts.getBacklog() + counts.getDeadLettered() == 1,
                            "after one rejection, it has " + counts);
                    if (counts.getDeadLettering() == 0) {
                        redrive("", first);
                    }
                }));
    }

    private void redrive(String token, List<Delivery> first) {
        var request = RedriveQueueRequest.newBuilder().setGroup(queue.group()).setPageToken(token);
        // Dead letters whose delivery to the redrive was lost stay locked for LOCK_MS, which outlasts the expectations.
        change(
                QueueServiceGrpc.getRedriveQueueMethod(),
                request.build(),
                response -> {
                    load.coverage.count(Coverage.Event.FORGED_DEAD_LETTERS, response.getUnverified());
                    expect(response.getFromDeletedTopics() == 0, "a redrive took its topic for a deleted one");
                    onPage(response.getNextPageToken(), first);
                },
                failure -> failure.is(ErrorReason.THROTTLED));
    }

    private void onPage(String nextToken, List<Delivery> first) {
        if (!nextToken.isEmpty()) {
            redrive(nextToken, first);
            return;
        }
        queue.describe(client, state -> {
            expect(state.getCounts().getBacklog() > 0, "a redrive has ended without its record");
            receive(RECORDS, redriven -> onRedriven(redriven, first));
        });
    }

    private void onRedriven(List<Delivery> redriven, List<Delivery> first) {
        for (Delivery delivery : redriven) {
            Record record = delivery.getRecord();
            expect(
                    PartitionContents.valueOf(record) == 0
                            && record.getHeadersList().equals(List.of(HEADER)),
                    "a redrive wrote " + record);
        }
        load.coverage.count(Coverage.Event.REDRIVES);
        acknowledge(
                queue.acknowledge(redriven, AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT),
                _ -> reset(result ->
                        continueIf(!result.hasError(), result, () -> receive(1, second -> onReset(first, second)))));
    }

    private void onReset(List<Delivery> first, List<Delivery> second) {
        load.coverage.count(Coverage.Event.QUEUE_RESETS);
        acknowledge(
                queue.acknowledge(first, AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT),
                _ -> expectLocked(second, () -> recreate(second)));
    }

    private void recreate(List<Delivery> old) {
        Runnable check = () -> change(
                QueueServiceGrpc.getCreateQueueMethod(),
                queue.create(),
                _ -> receive(0, current -> awaitInvalid(old, current)));
        if (client.random.chance(0.5)) {
            change(TopicServiceGrpc.getDeleteTopicMethod(), topicDeletion(), _ -> fillTopic(check));
        } else {
            var request =
                    DeleteQueueRequest.newBuilder().setGroup(queue.group()).setTopic(queue.topic());
            change(QueueServiceGrpc.getDeleteQueueMethod(), request.build(), _ -> check.run());
        }
    }

    /** Brokers with old metadata may still serve the deleted queue, but that must not affect the new one. */
    private void awaitInvalid(List<Delivery> old, List<Delivery> current) {
        acknowledge(queue.acknowledge(old, AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT), results -> {
            if (results.stream()
                    .allMatch(result -> FailedCall.of(result.getError()).is(ErrorReason.INVALID_RECEIPT))) {
                load.coverage.count(Coverage.Event.QUEUES_RECREATED);
                expectLocked(current, () -> end(true));
            }
        });
    }

    private void expectLocked(List<Delivery> held, Runnable then) {
        acknowledge(queue.acknowledge(held, AcknowledgeType.ACKNOWLEDGE_TYPE_RENEW), results -> {
            expect(
                    results.stream().noneMatch(AcknowledgeResult::hasError),
                    "old receipts have ended new locks: " + results);
            then.run();
        });
    }

    /** Continues if one response has all records from this offset on. */
    private void receive(long offset, Consumer<List<Delivery>> then) {
        change(QueueServiceGrpc.getReceiveMethod(), queue.receive(100, 1_000), response -> {
            List<Delivery> deliveries = response.getDeliveriesList();
            expect(
                    deliveries.stream()
                            .allMatch(delivery ->
                                    delivery.getRecord().getOffset() >= offset && delivery.getDeliveryCount() == 1),
                    "expected first deliveries from offset " + offset + ", not " + deliveries);
            boolean isWhole = deliveries.size() >= Math.max(1, RECORDS - offset)
                    && deliveries.getFirst().getRecord().getOffset() == offset;
            continueIf(isWhole, "from offset " + offset + " with " + deliveries, () -> then.accept(deliveries));
        });
    }

    private void reset(Consumer<QueueReset> then) {
        var request = ResetQueueRequest.newBuilder()
                .setGroup(queue.group())
                .setTopic(queue.topic())
                .setOffset(1);
        change(
                QueueServiceGrpc.getResetQueueMethod(),
                request.build(),
                response -> then.accept(response.getPartitions(0)));
    }

    private void acknowledge(AcknowledgeRequest request, Consumer<List<AcknowledgeResult>> then) {
        client.ask(QueueServiceGrpc.getAcknowledgeMethod(), request, response -> {
            if (response.getResultsList().stream().allMatch(QueueSpec::isFinal)) {
                then.accept(response.getResultsList());
            }
        });
    }

    private <Q, S> void change(MethodDescriptor<Q, S> method, Q request, Consumer<S> done) {
        change(method, request, done, _ -> false);
    }

    /** @param isLasting selects the definite failures after which the request is not repeated either */
    private <Q, S> void change(
            MethodDescriptor<Q, S> method, Q request, Consumer<S> done, Predicate<FailedCall> isLasting) {
        client.pause(
                client.random.between(0, maxPauseMs),
                () -> client.ask(method, request, done, failure -> {
                    client.blame(() -> method.getBareMethodName() + " returned " + failure);
                    if (!failure.isDefinite() || isLasting.test(failure)) {
                        end(false);
                    }
                }));
    }

    private void continueIf(boolean condition, Object outcome, Runnable then) {
        if (condition) {
            then.run();
        } else {
            client.blame(() -> "the lifecycle of a queue cannot continue: " + outcome);
            end(false);
        }
    }

    /** The expectations assume that no lock has expired. */
    private void expect(boolean condition, String violation) {
        long nowMs = client.process.nowMs();
        if (!condition && nowMs - beganMs < LOCK_MS * 0.9) {
            load.reportObserved(queue, "lifecycle: at " + nowMs + " ms, " + violation.replaceAll("\\s+", " "));
        }
    }

    private DeleteTopicRequest topicDeletion() {
        return DeleteTopicRequest.newBuilder().setName(queue.topic()).build();
    }

    private void end(boolean isComplete) {
        Runnable done = () -> onEnd.accept(isComplete);
        Runnable deleteTopic = () -> client.ask(
                TopicServiceGrpc.getDeleteTopicMethod(),
                topicDeletion(),
                _ -> done.run(),
                ScriptedClient.on(done, ErrorReason.UNKNOWN_TOPIC));
        client.ask(
                QueueServiceGrpc.getDeleteQueueMethod(),
                DeleteQueueRequest.newBuilder().setGroup(queue.group()).build(),
                _ -> deleteTopic.run(),
                ScriptedClient.on(deleteTopic, ErrorReason.UNKNOWN_GROUP));
    }
}
