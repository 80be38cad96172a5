package dev.balsa.chaos.workload;

import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import dev.balsa.client.TopicPartition;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Reads partitions round-robin from the beginning, with raw calls to any broker. */
final class RawReader implements Client {
    private final int process;
    private final WorkloadContext context;
    private final RawCalls calls;
    private final Map<TopicPartition, Long> positions = new HashMap<>();
    private int turn;

    RawReader(int process, WorkloadContext context) {
        this.process = process;
        this.context = context;
        this.calls = new RawCalls(context.bootstrap(), process);
        context.history()
                .event(new HistoryEvent.Assigned(
                        process,
                        context.partitions().stream()
                                .map(TopicPartition::toString)
                                .toList()));
    }

    @Override
    public void act() {
        TopicPartition partition =
                context.partitions().get(turn++ % context.partitions().size());
        Request request = new Request.Poll(null);
        long operation = context.history().invoked(process, request);
        switch (RawFetch.fetch(calls, partition, positions.getOrDefault(partition, 0L))) {
            case RawCalls.Outcome.Done<RawRead>(RawRead read) -> {
                positions.put(partition, read.nextOffset());
                context.history()
                        .succeeded(process, operation, request, new Response.Polled(List.of(read.batch(partition))));
            }
            case RawCalls.Outcome.Failed<RawRead>(FailedCall failure) ->
                context.history().unknown(process, operation, request, failure.reason());
        }
    }

    @Override
    public void crash() {
        close();
    }

    @Override
    public void close() {
        calls.close();
    }
}
