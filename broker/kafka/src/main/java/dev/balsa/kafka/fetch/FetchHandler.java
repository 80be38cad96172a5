package dev.balsa.kafka.fetch;

import dev.balsa.broker.api.Result;
import dev.balsa.broker.api.fetch.FetchApi;
import dev.balsa.broker.api.fetch.FetchedRecords;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.error.LeaderAndEpoch;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.broker.partition.fetch.Isolation;
import dev.balsa.broker.partition.fetch.ReadPreference;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.kafka.protocol.ApiHandler;
import dev.balsa.kafka.protocol.BatchRecords;
import dev.balsa.kafka.protocol.KafkaErrors;
import dev.balsa.kafka.protocol.KafkaRequest;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.message.FetchResponseData.NodeEndpoint;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;

/** Serves Fetch requests, full ones and those of a fetch session (KIP-227). */
public final class FetchHandler {
    private static final int FIRST_VERSION_WITH_TOPIC_IDS = 13;
    private static final int FIRST_VERSION_WITH_LEADER_HINT = 16;
    /** Closes a session, and fails the request. */
    private static final int INVALID_EPOCH = -2;

    private static final int MAX_WAIT_MS = 30_000;
    private static final int MAX_BYTES = 8 << 20;

    /** The Java consumer repeats a failed fetch at once, for as long as its metadata names the same leader. */
    private static final long ERROR_DELAY_MS = 20;

    private final KafkaRequest request;
    private final Isolation isolation;
    private final FetchResponseData response = new FetchResponseData();
    private final List<FetchApi.Partition> partitions = new ArrayList<>();
    private final List<PartitionData> results = new ArrayList<>();
    private boolean hasErrors;
    private boolean hasRecords;

    private FetchHandler(KafkaRequest request, Isolation isolation) {
        this.request = request;
        this.isolation = isolation;
    }

    public static ApiHandler<?> api() {
        return ApiHandler.of(
                        ApiKeys.FETCH,
                        4,
                        18,
                        FetchRequestData.class,
                        (request, body) ->
                                new FetchHandler(request, OffsetLookups.isolation(body.isolationLevel())).fetch(body))
                .withErrors(KafkaErrors::read)
                .withNote(
                        "Followers serve only clients that name a rack. At most 8 MiB or one larger batch at a time.");
    }

    private CompletableFuture<FetchResponseData> fetch(FetchRequestData body) {
        body.topics().forEach(this::add);
        FetchApi.Session session = session(body);
        ScheduledExecutorService loop = request.connection().orElseThrow().loop();
        CompletableFuture<FetchResponseData> done = new CompletableFuture<>();
        var _ = read(body, session)
                .whenCompleteAsync(
                        (fetched, thrown) -> {
                            try {
                                if (fetched != null) {
                                    // The response may never be encoded, if its client disconnects.
                                    request.memory().whenClosed(fetched::release);
                                }
                                if (session.isIncremental()) {
                                    describeIncremental(fetched, thrown);
                                } else {
                                    describeFull(fetched, thrown);
                                }
                                if (hasErrors && !hasRecords) {
                                    var _ = loop.schedule(
                                            () -> done.complete(response), ERROR_DELAY_MS, TimeUnit.MILLISECONDS);
                                } else {
                                    done.complete(response);
                                }
                            } catch (RuntimeException e) {
                                done.completeExceptionally(e);
                            }
                        },
                        loop);
        return done;
    }

    private void add(FetchTopic topic) {
        var topicResponse = new FetchableTopicResponse().setTopic(topic.topic()).setTopicId(topic.topicId());
        response.responses().add(topicResponse);
        boolean byId = request.version() >= FIRST_VERSION_WITH_TOPIC_IDS;
        TopicImage image = byId ? request.cluster().topic(topic.topicId()) : null;
        for (FetchPartition partition : topic.partitions()) {
            var result = emptyResult(partition.partition());
            topicResponse.partitions().add(result);
            if (byId && image == null) {
                hasErrors = true;
                result.setErrorCode(Errors.UNKNOWN_TOPIC_ID.code());
                continue;
            }
            results.add(result);
            partitions.add(new FetchApi.Partition(
                    new PartitionId(image == null ? topic.topic() : image.name(), partition.partition()),
                    partition.fetchOffset(),
                    Math.clamp(partition.partitionMaxBytes(), 1, MAX_BYTES),
                    Math.max(0, partition.currentLeaderEpoch()),
                    image == null ? null : image.id()));
        }
    }

    /** A session cannot hold an unknown topic id, so the client sends full requests for as long as it has one. */
    private FetchApi.Session session(FetchRequestData body) {
        List<PartitionId> forgotten = new ArrayList<>();
        boolean hasUnknownId = hasErrors;
        for (FetchRequestData.ForgottenTopic topic : body.forgottenTopicsData()) {
            boolean byId = request.version() >= FIRST_VERSION_WITH_TOPIC_IDS;
            TopicImage image = byId ? request.cluster().topic(topic.topicId()) : null;
            hasUnknownId |= byId && image == null;
            String name = image == null ? topic.topic() : image.name();
            topic.partitions().forEach(partition -> forgotten.add(new PartitionId(name, partition)));
        }
        int epoch = body.sessionEpoch();
        if (hasUnknownId && epoch >= FetchApi.Session.OPEN) {
            epoch = epoch == FetchApi.Session.OPEN ? FetchApi.Session.CLOSE : INVALID_EPOCH;
        }
        return new FetchApi.Session(body.sessionId(), epoch, forgotten, request.version());
    }

    private CompletableFuture<FetchApi.Response> read(FetchRequestData body, FetchApi.Session session) {
        if (partitions.isEmpty() && session.id() == 0 && !session.isIncremental()) {
            return CompletableFuture.completedFuture(new FetchApi.Response(0, List.of(), List.of()));
        }
        int maxWaitMs = hasErrors || body.minBytes() <= 0 ? 0 : Math.clamp(body.maxWaitMs(), 0, MAX_WAIT_MS);
        var fetch = new FetchApi.Request(
                partitions,
                maxWaitMs,
                Math.clamp(body.minBytes(), 0, MAX_BYTES),
                Math.clamp(body.maxBytes(), 1, MAX_BYTES),
                false,
                isolation,
                body.rackId().isEmpty()
                        ? ReadPreference.LEADER
                        : request.api().replicaSelector().forRack(body.rackId(), request.cluster()::endpoint));
        return request.api().fetch().fetch(request, fetch, session, null);
    }

    private static PartitionData emptyResult(int partition) {
        return new PartitionData()
                .setPartitionIndex(partition)
                .setHighWatermark(-1)
                .setRecords(MemoryRecords.EMPTY);
    }

    private void describeFull(FetchApi.@Nullable Response fetched, @Nullable Throwable thrown) {
        response.setSessionId(fetched == null ? 0 : fetched.sessionId());
        List<Result<FetchedRecords>> outcomes = fetched != null
                ? fetched.results()
                : Collections.nCopies(results.size(), new Result.Failed<>(Futures.failure(thrown)));
        for (int i = 0; i < results.size(); i++) {
            describe(outcomes.get(i), partitions.get(i), results.get(i));
        }
    }

    /** After any failure the client sends a full request, which reports a lasting cause for each partition. */
    private void describeIncremental(FetchApi.@Nullable Response fetched, @Nullable Throwable thrown) {
        List<FetchableTopicResponse> topics = response.responses();
        topics.clear();
        if (fetched == null) {
            hasErrors = Futures.failure(thrown).reason() != ErrorReason.FETCH_SESSION_NOT_FOUND;
            response.setErrorCode(Errors.FETCH_SESSION_ID_NOT_FOUND.code());
            return;
        }
        response.setSessionId(fetched.sessionId());
        for (int i = 0; i < fetched.partitions().size(); i++) {
            FetchApi.Partition partition = fetched.partitions().get(i);
            String name = partition.id().topic();
            UUID id = partition.topicId();
            Uuid topicId =
                    id == null ? Uuid.ZERO_UUID : new Uuid(id.getMostSignificantBits(), id.getLeastSignificantBits());
            if (topics.isEmpty()
                    || !topics.getLast().topic().equals(name)
                    || !topics.getLast().topicId().equals(topicId)) {
                topics.add(new FetchableTopicResponse().setTopic(name).setTopicId(topicId));
            }
            PartitionData result = emptyResult(partition.id().partition());
            topics.getLast().partitions().add(result);
            describe(fetched.results().get(i), partition, result);
        }
    }

    private void describe(Result<FetchedRecords> outcome, FetchApi.Partition partition, PartitionData result) {
        outcome.match(records -> describe(records, partition, result), failure -> describe(failure, partition, result));
    }

    private void describe(FetchedRecords records, FetchApi.Partition partition, PartitionData result) {
        List<ByteBuffer> batches =
                SyntheticBatches.withPosition(records, partition.offset(), isolation, request.version());
        hasRecords |= records.hasBatches() || !batches.isEmpty();
        result.setHighWatermark(records.highWatermark())
                .setLastStableOffset(records.lastStableOffset())
                .setLogStartOffset(records.logStartOffset())
                .setPreferredReadReplica(records.preferredReplica().orElse(-1))
                .setRecords(BatchRecords.of(records.fileBatches(), batches, records::release));
    }

    private void describe(Failure failure, FetchApi.Partition partition, PartitionData result) {
        hasErrors = true;
        Errors error = KafkaErrors.fetch(failure, partition.offset());
        LeaderAndEpoch leader = failure.leader();
        if (failure.reason() == ErrorReason.UNKNOWN_TOPIC
                && partition.topicId() != null
                && !KafkaErrors.isInjected(failure)) {
            error = Errors.UNKNOWN_TOPIC_ID;
        } else if (error == Errors.FENCED_LEADER_EPOCH
                && leader != null
                && leader.leaderEpoch() < partition.leaderEpoch()) {
            error = Errors.UNKNOWN_LEADER_EPOCH;
        } else if (leader != null && request.version() >= FIRST_VERSION_WITH_LEADER_HINT) {
            request.cluster().node(leader.leaderId()).ifPresent(node -> {
                result.currentLeader().setLeaderId(node.id()).setLeaderEpoch(leader.leaderEpoch());
                if (response.nodeEndpoints().find(node.id()) == null) {
                    response.nodeEndpoints()
                            .add(new NodeEndpoint()
                                    .setNodeId(node.id())
                                    .setHost(node.host())
                                    .setPort(node.port())
                                    .setRack(node.rack()));
                }
            });
        }
        result.setErrorCode(error.code());
    }
}
