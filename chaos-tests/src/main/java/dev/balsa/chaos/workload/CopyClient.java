package dev.balsa.chaos.workload;

import dev.balsa.client.TopicPartition;
import dev.balsa.client.net.UnaryCalls.Outcome;
import dev.balsa.proto.v1.FetchConsistency;
import dev.balsa.proto.v1.FetchOffsetsRequest;
import dev.balsa.proto.v1.FetchRequest;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.FetchedData;
import dev.balsa.proto.v1.FetchedOffset;
import dev.balsa.proto.v1.IsolationLevel;
import dev.balsa.proto.v1.ListMirrorsRequest;
import dev.balsa.proto.v1.ListOffsetsPartition;
import dev.balsa.proto.v1.ListOffsetsRequest;
import dev.balsa.proto.v1.MirrorServiceGrpc;
import dev.balsa.proto.v1.MirrorTopic;
import dev.balsa.proto.v1.OffsetServiceGrpc;
import dev.balsa.proto.v1.Record;
import dev.balsa.simulation.engine.Randomness;
import io.grpc.MethodDescriptor;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/** Blocking requests to the copy, for the tasks of one process. All but {@link #attempt} retry until they succeed. */
final class CopyClient {
    private static final long TIMEOUT_MS = 3_000;
    private static final long RETRY_MS = 200;

    final TaskProcess process;
    private Supplier<String> obstacle = () -> "no request has failed";

    CopyClient(TaskProcess process) {
        this.process = process;
    }

    /** Describes the last request that had to be repeated. */
    String obstacle() {
        return obstacle.get().replaceAll("\\s+", " ");
    }

    /** Returns the response, unless the call fails or the response is not acceptable. */
    <Q, R> Optional<R> attempt(MethodDescriptor<Q, R> method, Q request, Predicate<R> isAcceptable) {
        CompletableFuture<Outcome<R>> call = process.call("", method, request, TIMEOUT_MS);
        process.scheduler().await(call, Long.MAX_VALUE);
        if (call.resultNow() instanceof Outcome.Success<R>(R response) && isAcceptable.test(response)) {
            return Optional.of(response);
        }
        obstacle = () -> method.getBareMethodName() + "(" + request + ") returned " + call.resultNow();
        return Optional.empty();
    }

    <Q, R> R call(MethodDescriptor<Q, R> method, Q request, Predicate<R> isAcceptable) {
        while (true) {
            Optional<R> response = attempt(method, request, isAcceptable);
            if (response.isPresent()) {
                return response.get();
            }
            process.sleep(RETRY_MS);
        }
    }

    List<MirrorTopic> mirrors(Collection<String> topics) {
        var request = ListMirrorsRequest.newBuilder().addAllTopics(topics).build();
        return call(MirrorServiceGrpc.getListMirrorsMethod(), request, _ -> true)
                .getMirrorsList();
    }

    List<TopicPartition> partitions(Collection<String> topics) {
        return mirrors(topics).stream()
                .flatMap(topic -> IntStream.range(0, topic.getPartitions())
                        .mapToObj(number -> new TopicPartition(topic.getTopic(), number)))
                .toList();
    }

    long endOffset(TopicPartition partition) {
        return listOffset(partition, ListOffsetsPartition.newBuilder().setLatest(true));
    }

    long startOffset(TopicPartition partition) {
        return listOffset(partition, ListOffsetsPartition.newBuilder().setEarliest(true));
    }

    long listOffset(TopicPartition partition, ListOffsetsPartition.Builder query) {
        var request = ListOffsetsRequest.newBuilder()
                .addPartitions(query.setTarget(RawProduce.wire(partition)))
                .build();
        return call(
                        FetchServiceGrpc.getListOffsetsMethod(),
                        request,
                        response -> response.getOffsets(0).hasOffset())
                .getOffsets(0)
                .getOffset();
    }

    /** The records of a range of offsets, whose end is exclusive. */
    record Scan(long startOffset, long endOffset, List<Record> records) {}

    /** Reads a whole partition, from leaders and followers, with both isolation levels. */
    Scan scan(TopicPartition partition) {
        long startOffset = startOffset(partition);
        long endOffset = endOffset(partition);
        List<Record> records = new ArrayList<>();
        long offset = startOffset;
        while (offset < endOffset) {
            Optional<FetchedData> data = fetch(partition, offset);
            if (data.isPresent()) {
                records.addAll(data.get().getRecords().getRecordsList());
                offset = data.get().getNextOffset();
                continue;
            }
            process.sleep(RETRY_MS);
            if (startOffset(partition) > offset) {
                return scan(partition);
            }
        }
        return new Scan(startOffset, offset, records);
    }

    private Optional<FetchedData> fetch(TopicPartition partition, long offset) {
        Randomness random = process.random();
        FetchRequest.Builder request = FetchRequest.newBuilder();
        if (random.chance(0.5)) {
            request.setIsolationLevel(IsolationLevel.ISOLATION_LEVEL_READ_COMMITTED);
        }
        if (random.chance(0.2)) {
            request.setConsistency(FetchConsistency.FETCH_CONSISTENCY_FOLLOWER);
        }
        request.addPartitionsBuilder()
                .setTarget(RawProduce.wire(partition))
                .setOffset(offset)
                .setMaxBytes(random.chance(0.3) ? 1 : 0);
        return attempt(
                        FetchServiceGrpc.getFetchMethod(),
                        request.build(),
                        response -> response.getPartitions(0).getData().getNextOffset() > offset)
                .map(response -> response.getPartitions(0).getData());
    }

    SortedMap<TopicPartition, FetchedOffset> offsets(String group) {
        SortedMap<TopicPartition, FetchedOffset> offsets = new TreeMap<>();
        call(
                        OffsetServiceGrpc.getFetchOffsetsMethod(),
                        FetchOffsetsRequest.newBuilder().setGroup(group).build(),
                        response -> response.getOffsetsList().stream().noneMatch(FetchedOffset::hasError))
                .getOffsetsList()
                .forEach(offset -> offsets.put(
                        new TopicPartition(
                                offset.getTarget().getTopic(),
                                offset.getTarget().getPartition()),
                        offset));
        return offsets;
    }
}
