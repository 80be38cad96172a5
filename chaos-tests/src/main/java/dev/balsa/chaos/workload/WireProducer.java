package dev.balsa.chaos.workload;

import dev.balsa.chaos.history.AckLevel;
import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import dev.balsa.client.TopicPartition;
import dev.balsa.raft.liveness.Route;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.AbstractResponse;

/**
 * Sends up to five overlapping Produce requests per iteration. With acks=all it is idempotent, and repeats them in its
 * next iterations until they are acknowledged. With acks=1 it never retries.
 */
final class WireProducer extends WireClient {
    private static final int MAX_IN_FLIGHT = 5;
    private static final Set<Errors> SEQUENCE_ERRORS =
            Set.of(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER, Errors.UNKNOWN_PRODUCER_ID);

    private record Batch(PendingOperation operation, int count, MemoryRecords records) {}

    private final AckLevel acks;
    private final Map<TopicPartition, Integer> sequences = new HashMap<>();
    /** The unacknowledged batches, all of one partition. */
    private final List<Batch> batches = new ArrayList<>();

    private long producerId = -1;
    private int iteration;
    private int attempts;
    private int inFlight;

    WireProducer(Setup setup, AckLevel acks) {
        super(setup);
        this.acks = acks;
    }

    @Override
    boolean accepts(ApiKeys api, Errors error) {
        return isRetriable(error) || (acks == AckLevel.ALL && SEQUENCE_ERRORS.contains(error));
    }

    @Override
    void runIteration() {
        if (acks == AckLevel.ALL && producerId < 0) {
            init();
            return;
        }
        TopicPartition partition = context.partition(batches.isEmpty() ? ++iteration : iteration);
        resolve(Route.to(partition), _ -> sendAll(partition), this::endIteration);
    }

    private void init() {
        Consumer<AbstractResponse> done = response -> {
            producerId = ((InitProducerIdResponseData) response.data()).producerId();
            sequences.clear();
            endIteration();
        };
        var request = new InitProducerIdRequestData().setTransactionalId(null);
        exchange(random.pick(setup.load().bootstrap), request, done, this::endIteration);
    }

    private void sendAll(TopicPartition partition) {
        if (batches.isEmpty()) {
            attempts = 0;
            for (int i = random.between(1, MAX_IN_FLIGHT); i > 0; i--) {
                batches.add(newBatch(partition));
            }
        }
        attempts++;
        inFlight = batches.size();
        // The response names no epoch. That of the acknowledging leader is at least this one.
        int term = leaderEpoch(partition);
        for (Batch batch : List.copyOf(batches)) {
            request(
                    Route.to(partition),
                    produceRequest(partition, acks, batch.records()),
                    ProduceResponseData.class,
                    response -> {
                        if (batches.remove(batch)) {
                            batch.operation()
                                    .succeeded(new Response.Sent(acks, term, offsets(response, batch.count())));
                            setup.onProgress().run();
                        }
                        onCompleted();
                    },
                    error -> {
                        onFailed(batch, error);
                        onCompleted();
                    });
        }
    }

    private Batch newBatch(TopicPartition partition) {
        long[] values = context.nextValues(random.between(1, 2));
        int sequence = sequences.merge(partition, values.length, Integer::sum) - values.length;
        return new Batch(
                invoke(new Request.Send(partition.toString(), acks, acks == AckLevel.ALL, values)),
                values.length,
                acks == AckLevel.ALL
                        ? MemoryRecords.withIdempotentRecords(
                                Compression.NONE, producerId, (short) 0, sequence, records(values))
                        : MemoryRecords.withRecords(Compression.NONE, records(values)));
    }

    private void onFailed(Batch batch, Errors error) {
        if (acks != AckLevel.ALL) {
            batches.remove(batch);
            batch.operation().failed(failure(error, true));
        } else if (!isRetriable(error) && batches.indexOf(batch) == 0) {
            // No earlier batch explains the gap. Kafka's producer would write this one again under a new identity.
            // The error covers only this attempt: a partition that has forgotten the producer may hold an earlier one.
            batches.removeFirst().operation().failed(failure(error, attempts == 1));
            batches.forEach(later -> later.operation().unknown(failure(error, false)));
            batches.clear();
            producerId = -1;
        }
    }

    private void onCompleted() {
        if (--inFlight == 0) {
            endIteration();
        }
    }
}
