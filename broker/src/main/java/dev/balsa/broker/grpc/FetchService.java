package dev.balsa.broker.grpc;

import dev.balsa.broker.api.BrokerIdentity;
import dev.balsa.broker.api.CommonMessages;
import dev.balsa.broker.api.Result;
import dev.balsa.broker.api.fetch.FetchApi;
import dev.balsa.broker.api.fetch.FetchedRecords;
import dev.balsa.broker.api.fetch.ReplicaSelector;
import dev.balsa.broker.api.memory.FairExecutor;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.partition.fetch.Isolation;
import dev.balsa.broker.partition.fetch.ReadPreference;
import dev.balsa.broker.peer.PeerCalls;
import dev.balsa.proto.v1.FetchConsistency;
import dev.balsa.proto.v1.FetchPartition;
import dev.balsa.proto.v1.FetchRequest;
import dev.balsa.proto.v1.FetchResponse;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.FetchSession;
import dev.balsa.proto.v1.FetchedData;
import dev.balsa.proto.v1.FetchedPartition;
import dev.balsa.proto.v1.IsolationLevel;
import dev.balsa.proto.v1.ListOffsetsPartition;
import dev.balsa.proto.v1.ListOffsetsRequest;
import dev.balsa.proto.v1.ListOffsetsResponse;
import dev.balsa.proto.v1.ListedOffset;
import dev.balsa.proto.v1.RecordFormat;
import dev.balsa.proto.v1.RecordList;
import dev.balsa.proto.v1.SubscribeRequest;
import dev.balsa.proto.v1.SubscribeResponse;
import io.grpc.BindableService;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * Adapts {@link FetchApi} to gRPC. Handlers run on network threads. gRPC serializes a response before {@code
 * onNext} returns, so fetched records are released right after that call.
 */
final class FetchService implements BindableService {
    private static final int MAX_SUBSCRIBE_BYTES = 1 << 20;
    private static final int MAX_INLINE_BYTES = 32 << 10;
    private static final int MAX_INLINE_PARTITIONS = 16;

    private final BrokerIdentity identity;
    private final FetchApi api;
    private final ReplicaSelector selector;
    private final BrokerAddresses addresses;
    private final PeerCalls peers;
    private final FairExecutor responses;

    /** @param executor encodes and sends fetch responses, off the event loops; must not reject tasks */
    FetchService(
            BrokerIdentity identity,
            FetchApi api,
            ReplicaSelector selector,
            BrokerAddresses addresses,
            PeerCalls peers,
            Executor executor) {
        this.identity = identity;
        this.api = api;
        this.selector = selector;
        this.addresses = addresses;
        this.peers = peers;
        this.responses = new FairExecutor(executor);
    }

    @Override
    public ServerServiceDefinition bindService() {
        var fetch = SplicedMessage.asResponseOf(FetchServiceGrpc.getFetchMethod());
        var subscribe = SplicedMessage.asResponseOf(FetchServiceGrpc.getSubscribeMethod());
        var listOffsets = FetchServiceGrpc.getListOffsetsMethod();
        ServiceDescriptor descriptor = ServiceDescriptor.newBuilder(FetchServiceGrpc.SERVICE_NAME)
                .setSchemaDescriptor(FetchServiceGrpc.getServiceDescriptor().getSchemaDescriptor())
                .addMethod(fetch)
                .addMethod(subscribe)
                .addMethod(listOffsets)
                .build();
        return ServerServiceDefinition.builder(descriptor)
                .addMethod(fetch, ServerCalls.asyncUnaryCall(this::fetch))
                .addMethod(subscribe, ServerCalls.asyncServerStreamingCall(this::subscribe))
                .addMethod(listOffsets, ServerCalls.asyncUnaryCall(this::listOffsets))
                .build();
    }

    private void fetch(FetchRequest request, StreamObserver<SplicedMessage> observer) {
        GrpcCall call = new GrpcCall(observer);
        try {
            identity.checkCluster(request.getClusterId());
            boolean encoded = isEncoded(request.getFormat());
            FetchApi.Request fetch = request(request, call.listener());
            Consumer<FetchApi.Response> send = results -> {
                if (!call.isCancelled()) {
                    SplicedMessage response = response(call, fetch, results, encoded);
                    call.setStalled(true);
                    observer.onNext(response);
                    observer.onCompleted();
                }
                results.release();
            };
            var fetched = api.fetch(call, fetch, session(request), request.getNoForward() ? null : remote(call)::fetch);
            Executor executor = responses.forConnectionOf(call.memory());
            var _ = fetched.thenCompose(results -> CompletableFuture.runAsync(
                            () -> send.accept(results), encoded && isSmall(results) ? Runnable::run : executor))
                    .exceptionally(error -> {
                        call.fail(error);
                        return null;
                    });
        } catch (FailureException | RuntimeException e) {
            call.fail(e);
        }
    }

    /** Whether encoding the response costs an event loop less than handing it to another thread. */
    private static boolean isSmall(FetchApi.Response response) {
        return response.results().size() <= MAX_INLINE_PARTITIONS && response.sizeBytes() <= MAX_INLINE_BYTES;
    }

    private void subscribe(SubscribeRequest request, StreamObserver<SplicedMessage> observer) {
        GrpcCall call = new GrpcCall(observer);
        try {
            identity.checkCluster(request.getClusterId());
            boolean encoded = isEncoded(request.getFormat());
            FetchApi.Subscribe subscribe = new FetchApi.Subscribe(
                    CommonMessages.partition(request.getTarget()),
                    GroupMessages.topicId(request.getTopicId()),
                    request.hasOffset() ? OptionalLong.of(request.getOffset()) : OptionalLong.empty(),
                    request.hasLatest(),
                    request.getUntilEnd(),
                    isolation(request.getIsolationLevel()));
            FetchApi.Subscriber subscriber = (records, fromOffset) -> {
                try {
                    boolean isKeepAlive = records.batches().isEmpty();
                    FetchedData data = encoded || isKeepAlive
                            ? withoutBatches(records)
                            : decoded(
                                    records,
                                    fromOffset,
                                    MAX_SUBSCRIBE_BYTES,
                                    new RecordDecoder(call.memory(), MAX_SUBSCRIBE_BYTES));
                    if (isKeepAlive || data.getNextOffset() > fromOffset) {
                        observer.onNext(new SplicedMessage()
                                .add(SubscribeResponse.DATA_FIELD_NUMBER, spliced(data, records, encoded)));
                    }
                    return data.getNextOffset();
                } finally {
                    records.release();
                }
            };
            api.subscribe(call, subscribe, call, subscriber, remote(call)::fetch, remote(call)::listOffsets);
        } catch (FailureException | RuntimeException e) {
            call.fail(e);
        }
    }

    private void listOffsets(ListOffsetsRequest request, StreamObserver<ListOffsetsResponse> observer) {
        GrpcCall.serve(observer, call -> {
            identity.checkCluster(request.getClusterId());
            List<FetchApi.OffsetQuery> queries = new ArrayList<>();
            for (ListOffsetsPartition partition : request.getPartitionsList()) {
                queries.add(query(partition, isolation(request.getIsolationLevel())));
            }
            return api.listOffsets(call, queries, request.getNoForward() ? null : remote(call)::listOffsets)
                    .thenApply(results -> {
                        ListOffsetsResponse.Builder response = ListOffsetsResponse.newBuilder();
                        for (int i = 0; i < results.size(); i++) {
                            ListedOffset.Builder offset = ListedOffset.newBuilder()
                                    .setTarget(request.getPartitions(i).getTarget());
                            results.get(i)
                                    .match(found -> setFound(offset, found), CommonMessages.into(offset::setError));
                            response.addOffsets(offset);
                        }
                        return response.build();
                    });
        });
    }

    private FetchClient remote(GrpcCall call) {
        return new FetchClient(peers.onBehalfOf(call));
    }

    private static void setFound(ListedOffset.Builder message, FetchApi.FoundOffset found) {
        message.setOffset(found.offset());
        found.match().ifPresent(match -> message.setTimestampMs(match.timestampMs()));
        if (found.leaderEpoch() >= 0) {
            message.setLeaderEpoch(found.leaderEpoch());
        }
    }

    private static FetchApi.OffsetQuery query(ListOffsetsPartition query, Isolation isolation) throws FailureException {
        FetchApi.OffsetKind kind = switch (query.getQueryCase()) {
            case EARLIEST -> FetchApi.OffsetKind.EARLIEST;
            case LATEST -> FetchApi.OffsetKind.LATEST;
            case TIMESTAMP_MS -> FetchApi.OffsetKind.TIMESTAMP;
            case MAX_TIMESTAMP -> FetchApi.OffsetKind.MAX_TIMESTAMP;
            case EARLIEST_LOCAL -> FetchApi.OffsetKind.EARLIEST_LOCAL;
            case LATEST_TIERED -> FetchApi.OffsetKind.LATEST_TIERED;
            case EARLIEST_PENDING_UPLOAD -> FetchApi.OffsetKind.EARLIEST_PENDING_UPLOAD;
            case QUERY_NOT_SET -> FetchApi.OffsetKind.UNSPECIFIED;
        };
        return new FetchApi.OffsetQuery(
                CommonMessages.partition(query.getTarget()),
                kind,
                query.getTimestampMs(),
                GroupMessages.topicId(query.getTopicId()),
                isolation);
    }

    private FetchApi.Request request(FetchRequest request, String listener) throws FailureException {
        boolean linearizable = switch (request.getConsistency()) {
            case FETCH_CONSISTENCY_UNSPECIFIED, FETCH_CONSISTENCY_LEADER, FETCH_CONSISTENCY_FOLLOWER -> false;
            case FETCH_CONSISTENCY_LINEARIZABLE -> true;
            case UNRECOGNIZED ->
                throw FailureException.invalid("unknown consistency level; use LEADER, LINEARIZABLE or FOLLOWER");
        };
        List<FetchApi.Partition> partitions = new ArrayList<>(request.getPartitionsCount());
        for (FetchPartition partition : request.getPartitionsList()) {
            partitions.add(new FetchApi.Partition(
                    CommonMessages.partition(partition.getTarget()),
                    partition.getOffset(),
                    partition.getMaxBytes(),
                    partition.getLeaderEpoch(),
                    GroupMessages.topicId(partition.getTopicId())));
        }
        return new FetchApi.Request(
                partitions,
                request.getMaxWaitMs(),
                request.getMinBytes(),
                request.getMaxBytes(),
                linearizable,
                isolation(request.getIsolationLevel()),
                request.getConsistency() == FetchConsistency.FETCH_CONSISTENCY_FOLLOWER
                        ? selector.forRack(
                                request.getNoForward() ? request.getRack() : "",
                                broker -> addresses.endpoint(broker.id(), listener))
                        : ReadPreference.LEADER);
    }

    private static FetchApi.Session session(FetchRequest request) {
        FetchSession session = request.getSession();
        return request.hasSession()
                ? new FetchApi.Session(
                        session.getId(),
                        session.getEpoch(),
                        session.getForgottenList().stream()
                                .map(CommonMessages::partition)
                                .toList(),
                        0)
                : FetchApi.Session.NONE;
    }

    private static Isolation isolation(IsolationLevel level) throws FailureException {
        return switch (level) {
            case ISOLATION_LEVEL_UNSPECIFIED, ISOLATION_LEVEL_READ_UNCOMMITTED -> Isolation.READ_UNCOMMITTED;
            case ISOLATION_LEVEL_READ_COMMITTED -> Isolation.READ_COMMITTED;
            case UNRECOGNIZED ->
                throw FailureException.invalid("unknown isolation level; use READ_UNCOMMITTED or READ_COMMITTED");
        };
    }

    private static boolean isEncoded(RecordFormat format) throws FailureException {
        return switch (format) {
            case RECORD_FORMAT_UNSPECIFIED, RECORD_FORMAT_RECORDS -> false;
            case RECORD_FORMAT_ENCODED -> true;
            case UNRECOGNIZED -> throw FailureException.invalid("unknown record format; use RECORDS or ENCODED");
        };
    }

    private SplicedMessage response(GrpcCall call, FetchApi.Request fetch, FetchApi.Response fetched, boolean encoded) {
        SplicedMessage response = new SplicedMessage();
        List<Result<FetchedRecords>> results = fetched.results();
        RecordDecoder decoder = new RecordDecoder(call.memory(), fetch.maxBytes());
        for (int i = 0; i < results.size(); i++) {
            FetchApi.Partition requested = fetched.partitions().get(i);
            FetchedPartition.Builder partition =
                    FetchedPartition.newBuilder().setTarget(CommonMessages.target(requested.id()));
            SplicedMessage result;
            try {
                FetchedRecords records = results.get(i).orThrow();
                FetchedData data = encoded
                        ? withoutBatches(records)
                        : decoded(records, requested.offset(), requested.maxBytes(), decoder);
                if (!encoded
                        && decoder.isEmpty()
                        && !records.batches().isEmpty()
                        && data.getNextOffset() == requested.offset()) {
                    throw FetchApi.responseMemoryExhausted().toException();
                }
                result = new SplicedMessage()
                        .addAll(partition.build())
                        .add(FetchedPartition.DATA_FIELD_NUMBER, spliced(data, records, encoded));
            } catch (FailureException e) {
                result = new SplicedMessage()
                        .addAll(partition
                                .setError(
                                        addresses.addTo(CommonMessages.toPartitionError(e.failure()), call.listener()))
                                .build());
            }
            response.add(FetchResponse.PARTITIONS_FIELD_NUMBER, result);
        }
        return response.addAll(
                FetchResponse.newBuilder().setSessionId(fetched.sessionId()).build());
    }

    private static FetchedData withoutBatches(FetchedRecords records) {
        return bounds(records).setNextOffset(records.nextOffset()).build();
    }

    private static SplicedMessage spliced(FetchedData data, FetchedRecords records, boolean encoded) {
        if (!encoded) {
            return new SplicedMessage().addAll(data);
        }
        SplicedMessage message = new SplicedMessage()
                .addAll(FetchedData.newBuilder()
                        .setHighWatermark(data.getHighWatermark())
                        .setLogStartOffset(data.getLogStartOffset())
                        .setLeaderEpoch(data.getLeaderEpoch())
                        .build());
        records.batches().forEach(batch -> message.add(FetchedData.ENCODED_BATCHES_FIELD_NUMBER, batch));
        return message.addAll(data.toBuilder()
                .clearHighWatermark()
                .clearLogStartOffset()
                .clearLeaderEpoch()
                .build());
    }

    private static FetchedData decoded(FetchedRecords records, long fromOffset, int maxBytes, RecordDecoder decoder)
            throws FailureException {
        RecordDecoder.Decoded decoded = decoder.decode(records.batches(), fromOffset, maxBytes);
        RecordList list = decoded.records();
        int count = list.getRecordsCount();
        long decodedOffset =
                count == 0 ? fromOffset : list.getRecords(count - 1).getOffset() + 1;
        // Aborted or compacted records at the end are passed only if the response holds every record before them.
        return bounds(records)
                .setRecords(list)
                .setNextOffset(decoded.isWhole() ? records.nextOffset() : decodedOffset)
                .build();
    }

    private static FetchedData.Builder bounds(FetchedRecords records) {
        FetchedData.Builder data = FetchedData.newBuilder();
        records.preferredReplica().ifPresent(data::setPreferredReadReplica);
        return data.setHighWatermark(records.highWatermark())
                .setLastStableOffset(records.lastStableOffset())
                .setLogStartOffset(records.logStartOffset())
                .setLeaderEpoch(records.leaderEpoch());
    }
}
