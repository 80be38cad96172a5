package dev.balsa.chaos.workload;

import dev.balsa.chaos.coverage.Allowance;
import dev.balsa.chaos.history.AckLevel;
import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import dev.balsa.client.TopicPartition;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.FindCoordinatorRequest.CoordinatorType;

/**
 * Runs one transaction with offsets per iteration, in version 2 of Kafka's protocol (KIP-890). Now and then it aborts,
 * outlasts the timeout, or fences itself and continues as a zombie.
 */
final class WireTransactor extends WireClient {
    private static final long RETRY_FOR_MS = 4_000;
    private static final long BACKOFF_MS = 100;
    private static final double ZOMBIE_CHANCE = 0.05;
    private static final double STALL_CHANCE = 0.02;
    private static final double ABORT_CHANCE = 0.25;
    /** These tell an application that its transaction has timed out, or that another instance has taken over. */
    private static final Set<Errors> ENDED = Set.of(
            Errors.INVALID_PRODUCER_EPOCH,
            Errors.PRODUCER_FENCED,
            Errors.TRANSACTION_ABORTABLE,
            Errors.INVALID_PRODUCER_ID_MAPPING);

    private final String id = new TransactionLoad(context.group()).kafkaId();
    private final Route coordinator = new Route(CoordinatorType.TRANSACTION, id);
    private final Map<TopicPartition, Integer> sequences = new HashMap<>();
    private long producerId = -1;
    private short epoch;
    /** When the client asked for its epoch. No timeout of that epoch can have started earlier. */
    private long epochRequestedMs;

    private boolean isFenced;
    private long number;

    WireTransactor(Setup setup) {
        super(setup);
    }

    @Override
    boolean accepts(ApiKeys api, Errors error) {
        if (!ENDED.contains(error) || api == ApiKeys.INIT_PRODUCER_ID) {
            return isRetriable(error);
        }
        long earlyMs = TransactionLoad.TIMEOUT_MS - (process.nowMs() - epochRequestedMs);
        if (isFenced || earlyMs <= 0) {
            return true;
        }
        if (setup.load().strayInits > 0) {
            setup.load().strayInits--;
            isFenced = true;
            return true;
        }
        return context.coverage()
                .allows(
                        Allowance.EXPIRY_BY_WRONG_MAJORITY,
                        earlyMs <= setup.load().clockErrorMs.getAsLong());
    }

    @Override
    void runIteration() {
        if (producerId < 0) {
            long sentMs = process.nowMs();
            init(
                    response -> {
                        adopt(response.producerId(), response.producerEpoch(), sentMs);
                        runIteration();
                    },
                    this::endIteration);
            return;
        }
        number = context.values().getAndIncrement();
        context.history().event(new HistoryEvent.Began(process.number(), number, id, TransactionLoad.TIMEOUT_MS));
        Deque<Consumer<Runnable>> steps = new ArrayDeque<>(Collections.nCopies(random.between(1, 3), this::write));
        if (random.chance(ZOMBIE_CHANCE)) {
            steps.add(then -> {
                isFenced = true;
                init(_ -> then.run(), then);
            });
        } else if (random.chance(STALL_CHANCE)) {
            steps.add(then -> process.schedule(TransactionLoad.TIMEOUT_MS + random.between(-20, 200), then));
        }
        if (random.chance(0.6)) {
            steps.add(this::sendOffsets);
        }
        run(steps);
    }

    private void run(Deque<Consumer<Runnable>> steps) {
        if (steps.isEmpty()) {
            end(!random.chance(ABORT_CHANCE));
        } else {
            steps.remove().accept(() -> run(steps));
        }
    }

    private void adopt(long nextId, short nextEpoch, long requestedMs) {
        producerId = nextId;
        epoch = nextEpoch;
        epochRequestedMs = requestedMs;
        isFenced = false;
        sequences.clear();
    }

    private void init(Consumer<InitProducerIdResponseData> done, Runnable failed) {
        PendingOperation operation = invoke(new Request.InitTransactions(id));
        setup.load().strayInits++;
        request(
                coordinator,
                new InitProducerIdRequestData()
                        .setTransactionalId(id)
                        .setTransactionTimeoutMs(TransactionLoad.TIMEOUT_MS),
                InitProducerIdResponseData.class,
                response -> {
                    setup.load().strayInits--;
                    operation.succeeded(new Response.Done());
                    done.accept(response);
                },
                error -> {
                    setup.load().strayInits -= error == LOST ? 0 : 1;
                    operation.failed(failure(error, true));
                    failed.run();
                });
    }

    private void write(Runnable then) {
        TopicPartition partition = random.pick(context.partitions());
        long[] values = context.nextValues(random.between(1, 2));
        int sequence = sequences.merge(partition, values.length, Integer::sum) - values.length;
        MemoryRecords batch =
                MemoryRecords.withTransactionalRecords(Compression.NONE, producerId, epoch, sequence, records(values));
        PendingOperation operation = invoke(new Request.Send(partition.toString(), AckLevel.ALL, true, values, number));
        retry(
                Route.to(partition),
                produceRequest(partition, AckLevel.ALL, batch).setTransactionalId(id),
                ProduceResponseData.class,
                operation,
                response -> {
                    long[] offsets = offsets(response, values.length);
                    operation.succeeded(new Response.Sent(AckLevel.ALL, Response.NONE, offsets));
                    context.inputs().onAppended(partition, offsets[offsets.length - 1]);
                    then.run();
                },
                _ -> end(false));
    }

    private void sendOffsets(Runnable then) {
        TopicPartition partition = random.pick(context.partitions());
        long offset = context.inputs().next(id, partition).orElse(-1);
        if (offset < 0) {
            then.run();
            return;
        }
        var topic = new TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic()
                .setName(partition.topic())
                .setTopicId(topicId);
        topic.partitions()
                .add(new TxnOffsetCommitRequestData.TxnOffsetCommitRequestPartition()
                        .setPartitionIndex(partition.partition())
                        .setCommittedOffset(offset));
        var request = new TxnOffsetCommitRequestData()
                .setTransactionalId(id)
                .setGroupId(id)
                .setProducerId(producerId)
                .setProducerEpoch(epoch)
                .setTopics(List.of(topic));
        PendingOperation operation = invoke(new Request.SendOffsets(number, id, Map.of(partition.toString(), offset)));
        retry(
                new Route(CoordinatorType.GROUP, id),
                request,
                TxnOffsetCommitResponseData.class,
                operation,
                _ -> {
                    operation.succeeded(new Response.Done());
                    then.run();
                },
                _ -> end(false));
    }

    private void end(boolean commit) {
        var request = new EndTxnRequestData()
                .setTransactionalId(id)
                .setProducerId(producerId)
                .setProducerEpoch(epoch)
                .setCommitted(commit);
        PendingOperation operation = invoke(new Request.EndTransaction(number, commit));
        long sentMs = process.nowMs();
        retry(
                coordinator,
                request,
                EndTxnResponseData.class,
                operation,
                response -> {
                    operation.succeeded(new Response.Done());
                    adopt(response.producerId(), response.producerEpoch(), sentMs);
                    if (commit) {
                        setup.onProgress().run();
                    }
                    fetchOffsets(id, _ -> endIteration(), this::endIteration);
                },
                error -> {
                    if (commit && error == Errors.TRANSACTION_ABORTABLE) {
                        end(false);
                    } else {
                        producerId = -1;
                        endIteration();
                    }
                });
    }

    /** Repeats a request after retriable errors, for a limited time, and records a failure. */
    private <R> void retry(
            Route route,
            ApiMessage body,
            Class<R> type,
            PendingOperation operation,
            Consumer<R> done,
            Consumer<Errors> failed) {
        long deadlineMs = process.nowMs() + RETRY_FOR_MS;
        new Runnable() {
            private int attempts;

            @Override
            public void run() {
                attempts++;
                request(route, body, type, done, error -> {
                    if (isRetriable(error) && process.nowMs() < deadlineMs) {
                        process.schedule(random.between(1, BACKOFF_MS), this);
                    } else {
                        operation.failed(failure(error, attempts == 1));
                        failed.accept(error);
                    }
                });
            }
        }.run();
    }
}
