package dev.balsa.chaos.workload;

import dev.balsa.client.TopicPartition;
import dev.balsa.proto.v1.FetchPartition;
import dev.balsa.proto.v1.FetchRequest;
import dev.balsa.proto.v1.FetchResponse;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.FetchedPartition;
import java.util.concurrent.TimeUnit;

/** Sends a single-partition fetch request. */
final class RawFetch {
    private static final int MAX_WAIT_MS = 20;
    private static final int MAX_BYTES = 64 << 10;
    private static final long DEADLINE_MS = 3_000;

    private RawFetch() {}

    static RawCalls.Outcome<RawRead> fetch(RawCalls calls, TopicPartition partition, long offset) {
        FetchRequest request = FetchRequest.newBuilder()
                .setMaxWaitMs(MAX_WAIT_MS)
                .addPartitions(FetchPartition.newBuilder()
                        .setTarget(RawProduce.wire(partition))
                        .setOffset(offset)
                        .setMaxBytes(MAX_BYTES))
                .build();
        RawCalls.Outcome<FetchResponse> outcome = calls.call(channel -> FetchServiceGrpc.newBlockingStub(channel)
                .withDeadlineAfter(DEADLINE_MS, TimeUnit.MILLISECONDS)
                .fetch(request));
        return switch (outcome) {
            case RawCalls.Outcome.Failed<FetchResponse>(FailedCall failure) -> new RawCalls.Outcome.Failed<>(failure);
            case RawCalls.Outcome.Done<FetchResponse>(FetchResponse response) ->
                outcome(calls, response.getPartitions(0), offset);
        };
    }

    private static RawCalls.Outcome<RawRead> outcome(RawCalls calls, FetchedPartition fetched, long offset) {
        if (fetched.hasError()) {
            calls.switchBroker();
            return new RawCalls.Outcome.Failed<>(FailedCall.of(fetched.getError()));
        }
        return new RawCalls.Outcome.Done<>(RawRead.of(fetched.getData(), offset));
    }
}
