package dev.balsa.broker.grpc;

import static dev.balsa.proto.v1.TimestampType.TIMESTAMP_TYPE_LOG_APPEND_TIME;
import static dev.balsa.proto.v1.TimestampType.TIMESTAMP_TYPE_UNSPECIFIED;

import dev.balsa.broker.api.BrokerIdentity;
import dev.balsa.broker.api.CommonMessages;
import dev.balsa.broker.api.Result;
import dev.balsa.broker.api.produce.KeyPartitioner;
import dev.balsa.broker.api.produce.ProduceApi;
import dev.balsa.broker.api.produce.ProduceSession;
import dev.balsa.broker.api.produce.SplitWrite;
import dev.balsa.broker.api.produce.WriteCondition;
import dev.balsa.broker.api.routing.Forwarding;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.TimestampType;
import dev.balsa.broker.partition.produce.Acks;
import dev.balsa.broker.partition.produce.ProduceOutcome;
import dev.balsa.broker.peer.PeerCalls;
import dev.balsa.proto.v1.AckLevel;
import dev.balsa.proto.v1.Appended;
import dev.balsa.proto.v1.IndexedWriteResult;
import dev.balsa.proto.v1.InitProducerRequest;
import dev.balsa.proto.v1.InitProducerResponse;
import dev.balsa.proto.v1.PartitionWrite;
import dev.balsa.proto.v1.PartitionWriteResult;
import dev.balsa.proto.v1.ProduceRequest;
import dev.balsa.proto.v1.ProduceResponse;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import dev.balsa.proto.v1.ProduceStreamRequest;
import dev.balsa.proto.v1.ProduceStreamResponse;
import dev.balsa.proto.v1.TopicPartition;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/** Adapts {@link ProduceApi} to gRPC. Handlers run on network threads. */
final class ProduceService extends ProduceServiceGrpc.ProduceServiceImplBase {
    private final BrokerIdentity identity;
    private final ProduceApi api;
    private final PeerCalls peers;
    private final BatchEncoder encoder;
    /** @param wallClock supplies the timestamp of records that have none */
    ProduceService(BrokerIdentity identity, ProduceApi api, PeerCalls peers, InstantSource wallClock) {
        this.identity = identity;
        this.api = api;
        this.peers = peers;
        this.encoder = new BatchEncoder(wallClock);
    }

    @Override
    public void initProducer(InitProducerRequest request, StreamObserver<InitProducerResponse> observer) {
        GrpcCall.serve(
                observer,
                call -> api.initProducer(call)
                        .thenApply(id -> InitProducerResponse.newBuilder()
                                .setProducerId(id)
                                .setSupportsConditionalAppend(true)
                                .build()));
    }

    @Override
    public void produce(ProduceRequest request, StreamObserver<ProduceResponse> observer) {
        GrpcCall.serve(observer, call -> {
            identity.checkCluster(request.getClusterId());
            long sizeBytes = call.sizeBytes(request);
            return partitioner()
                    .split(call, request.getWritesList(), sizeBytes)
                    .thenCompose(writes -> produceParts(call, request, writes, sizeBytes));
        });
    }

    KeyPartitioner partitioner() {
        return api.partitioner();
    }

    private CompletableFuture<ProduceResponse> produceParts(
            GrpcCall call, ProduceRequest request, List<SplitWrite> writes, long sizeBytes) {
        List<PartitionWrite> parts = SplitWrite.flatten(writes);
        CompletableFuture<List<Result<ProduceOutcome.Appended>>> produced = parts.isEmpty() && !writes.isEmpty()
                ? CompletableFuture.completedFuture(List.of())
                : produce(
                        call,
                        request.toBuilder().clearWrites().addAllWrites(parts).build(),
                        sizeBytes);
        return produced.thenApply(results -> {
            Iterator<PartitionWriteResult> messages = IntStream.range(0, parts.size())
                    .mapToObj(i -> message(
                            CommonMessages.target(
                                    CommonMessages.partition(parts.get(i).getTarget())),
                            results.get(i)))
                    .iterator();
            ProduceResponse.Builder response = ProduceResponse.newBuilder();
            writes.forEach(write -> response.addResults(write.result(messages)));
            return response.build();
        });
    }

    /** Returns one result per write, in order. */
    CompletableFuture<List<Result<ProduceOutcome.Appended>>> produce(
            GrpcCall call, ProduceRequest request, long sizeBytes) {
        List<PartitionWrite> writes = request.getWritesList();
        String transactionalId = request.getTransactionalId();
        return Futures.attempt(() -> {
            ProduceApi.Request produce =
                    request(writes, request.getAcks(), request.getTimeoutMs(), sizeBytes, transactionalId, false);
            return api.produce(
                    call,
                    produce,
                    request.getNoForward() ? null : forwarding(call, writes, request.getAcks(), transactionalId));
        });
    }

    private Forwarding<List<Integer>, ProduceOutcome.Appended> forwarding(
            GrpcCall call, List<PartitionWrite> writes, AckLevel acks, String transactionalId) {
        return (leaderId, indexes, timeoutNanos) -> {
            // The leader gets a shorter timeout, so that its response arrives before this call expires.
            int timeoutMs = (int) Math.max(1, TimeUnit.NANOSECONDS.toMillis(timeoutNanos - timeoutNanos / 10));
            ProduceRequest forwarded = ProduceRequest.newBuilder()
                    .addAllWrites(indexes.stream().map(writes::get).toList())
                    .setAcks(acks)
                    .setTimeoutMs(timeoutMs)
                    .setNoForward(true)
                    .setTransactionalId(transactionalId)
                    .build();
            return peers.onBehalfOf(call)
                    .call(leaderId, ProduceServiceGrpc.getProduceMethod(), forwarded, timeoutNanos)
                    .thenApply(response -> response.getResultsList().stream()
                            .map(ProduceService::result)
                            .toList());
        };
    }

    @Override
    public StreamObserver<ProduceStreamRequest> produceStream(StreamObserver<ProduceStreamResponse> observer) {
        var responses = (ServerCallStreamObserver<ProduceStreamResponse>) observer;
        responses.disableAutoRequest();
        GrpcCall call = new GrpcCall(observer);
        return new StreamRequests(call, api.openSession(call, call, new StreamResponses(responses)));
    }

    private final class StreamRequests implements StreamObserver<ProduceStreamRequest> {
        private final GrpcCall call;
        private final ProduceSession session;
        private boolean isStarted;
        private boolean forwards;

        StreamRequests(GrpcCall call, ProduceSession session) {
            this.call = call;
            this.session = session;
        }

        @Override
        public void onNext(ProduceStreamRequest request) {
            try {
                if (!isStarted) {
                    identity.checkCluster(request.getClusterId());
                    isStarted = true;
                    forwards = request.getForward();
                }
                List<PartitionWrite> writes = request.getWritesList();
                if (partitioner().needsSplit(call, writes)) {
                    throw FailureException.invalid(
                            "ProduceStream does not partition by key; name the partition in the target, or use Produce");
                }
                AckLevel acks = request.getAcks();
                String transactionalId = request.getTransactionalId();
                session.submit(
                        request.getCorrelationId(),
                        request(writes, acks, request.getTimeoutMs(), call.sizeBytes(request), transactionalId, true),
                        forwards ? forwarding(call, writes, acks, transactionalId) : null);
            } catch (FailureException | RuntimeException e) {
                session.abort(e);
            }
        }

        @Override
        public void onError(Throwable thrown) {
            session.cancel();
        }

        @Override
        public void onCompleted() {
            session.halfClose();
        }
    }

    private record StreamResponses(ServerCallStreamObserver<ProduceStreamResponse> observer)
            implements ProduceSession.Client {
        @Override
        public void requestNext() {
            observer.request(1);
        }

        @Override
        public void send(long correlationId, List<ProduceSession.WriteResult> results) {
            ProduceStreamResponse.Builder response =
                    ProduceStreamResponse.newBuilder().setCorrelationId(correlationId);
            for (ProduceSession.WriteResult write : results) {
                response.addResults(IndexedWriteResult.newBuilder()
                        .setWriteIndex(write.index())
                        .setResult(message(CommonMessages.target(write.partition()), write.result())));
            }
            observer.onNext(response.build());
        }
    }

    /** @param mayResume false for a unary request, which cannot acknowledge the failure of one of its own writes */
    private ProduceApi.Request request(
            List<PartitionWrite> messages,
            AckLevel level,
            int timeoutMs,
            long sizeBytes,
            String transactionalId,
            boolean mayResume)
            throws FailureException {
        if (level == AckLevel.UNRECOGNIZED) {
            throw FailureException.invalid("unknown acknowledgement level; use NONE, LEADER or QUORUM");
        }
        boolean isTransactional = !transactionalId.isEmpty();
        List<ProduceApi.Write> writes = new ArrayList<>(messages.size());
        for (PartitionWrite write : messages) {
            writes.add(new ProduceApi.Write(
                    CommonMessages.partition(write.getTarget()),
                    limit -> encoder.batch(write, isTransactional, limit),
                    write.getLeaderEpoch(),
                    mayResume && write.getResume(),
                    /* acceptsUnknownProducer= */ false,
                    condition(write)));
        }
        return new ProduceApi.Request(
                writes, acks(level), timeoutMs, sizeBytes, isTransactional ? transactionalId : null);
    }

    private static WriteCondition condition(PartitionWrite write) throws FailureException {
        if (write.getMirror() && !write.hasEncodedBatch()) {
            throw FailureException.invalid(
                    "a list of records cannot keep its offsets; give a mirror write an encoded_batch");
        }
        return new WriteCondition(
                CommonMessages.optional(write.hasExpectedEndOffset(), write.getExpectedEndOffset()),
                GroupMessages.topicId(write.getTopicId()),
                write.getMirror());
    }

    private static PartitionWriteResult message(TopicPartition target, Result<ProduceOutcome.Appended> result) {
        PartitionWriteResult.Builder message = PartitionWriteResult.newBuilder().setTarget(target);
        result.match(
                appended -> message.setAppended(Appended.newBuilder()
                        .setBaseOffset(appended.baseOffset())
                        .setLastOffset(appended.lastOffset())
                        .setAppendTimeMs(appended.appendTimeMs())
                        .setTimestampType(
                                appended.timestampType() == TimestampType.LOG_APPEND_TIME
                                        ? TIMESTAMP_TYPE_LOG_APPEND_TIME
                                        : TIMESTAMP_TYPE_UNSPECIFIED)
                        .setLeaderEpoch(appended.leaderEpoch())
                        .setLogStartOffset(appended.logStartOffset())
                        .setReached(level(appended.reached()))
                        .setDuplicate(appended.duplicate())),
                CommonMessages.into(message::setError));
        return message.build();
    }

    private static Result<ProduceOutcome.Appended> result(PartitionWriteResult message) {
        if (!message.hasAppended()) {
            return CommonMessages.toResult(message.getError());
        }
        Appended appended = message.getAppended();
        return new Result.Ok<>(new ProduceOutcome.Appended(
                appended.getBaseOffset(),
                appended.getLastOffset(),
                appended.getAppendTimeMs(),
                appended.getTimestampType() == TIMESTAMP_TYPE_LOG_APPEND_TIME
                        ? TimestampType.LOG_APPEND_TIME
                        : TimestampType.CREATE_TIME,
                appended.getLeaderEpoch(),
                appended.getLogStartOffset(),
                acks(appended.getReached()),
                appended.getDuplicate()));
    }

    private static Acks acks(AckLevel level) {
        return switch (level) {
            case ACK_LEVEL_UNSPECIFIED, ACK_LEVEL_QUORUM -> Acks.QUORUM;
            case ACK_LEVEL_LEADER -> Acks.LEADER;
            case ACK_LEVEL_NONE -> Acks.NONE;
            case UNRECOGNIZED -> throw new IllegalArgumentException("unknown acknowledgement level");
        };
    }

    private static AckLevel level(Acks acks) {
        return switch (acks) {
            case NONE -> AckLevel.ACK_LEVEL_NONE;
            case LEADER -> AckLevel.ACK_LEVEL_LEADER;
            case QUORUM -> AckLevel.ACK_LEVEL_QUORUM;
        };
    }
}
