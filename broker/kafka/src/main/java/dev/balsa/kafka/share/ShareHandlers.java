package dev.balsa.kafka.share;

import dev.balsa.broker.api.Result;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.queue.api.ShareFetchApi;
import dev.balsa.broker.queue.api.ShareFetchApi.Bounds;
import dev.balsa.broker.queue.api.ShareFetchApi.Partition;
import dev.balsa.broker.queue.api.ShareSessions;
import dev.balsa.broker.queue.leader.QueueAck;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.kafka.protocol.ApiHandler;
import dev.balsa.kafka.protocol.KafkaConnection;
import dev.balsa.kafka.protocol.KafkaRequest;
import dev.balsa.kafka.share.AcknowledgementBatches.Batch;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Serves ShareFetch and ShareAcknowledge (KIP-932, KIP-1206 and KIP-1222). */
public final class ShareHandlers {
    private static final byte RECORD_LIMIT = 1;

    /** The Java consumer repeats a failed fetch at once, whatever the error. */
    private static final long ERROR_DELAY_MS = 20;

    /** For errors that last until an operator acts. */
    private static final long REJECTION_DELAY_MS = 500;

    private ShareHandlers() {}

    public static List<ApiHandler<?>> all() {
        return List.of(
                ApiHandler.of(ApiKeys.SHARE_FETCH, 1, 2, ShareFetchRequestData.class, ShareHandlers::fetch)
                        .withErrors(ShareResponses::requestError)
                        .withNote("Sends only the acquired records, as soon as there is one: `MinBytes` and `BatchSize`"
                                + " have no effect. May end a wait early."),
                ApiHandler.of(
                                ApiKeys.SHARE_ACKNOWLEDGE,
                                1,
                                2,
                                ShareAcknowledgeRequestData.class,
                                ShareHandlers::acknowledge)
                        .withErrors(ShareResponses::requestError)
                        .withNote("After `INVALID_RECORD_STATE`, the partition's other ranges have taken effect."));
    }

    private static CompletableFuture<ApiMessage> fetch(KafkaRequest request, ShareFetchRequestData body) {
        if (body.isRenewAck() && (body.maxRecords() | body.maxBytes() | body.minBytes() | body.maxWaitMs()) != 0) {
            throw Errors.INVALID_REQUEST.exception(
                    "with IsRenewAck, set MaxRecords, MaxBytes, MinBytes and MaxWaitMs to 0");
        }
        List<Partition> added = new ArrayList<>();
        Map<Partition, List<Batch>> batches = new LinkedHashMap<>();
        for (var topic : body.topics()) {
            for (var each : topic.partitions()) {
                Partition partition = partition(topic.topicId(), each.partitionIndex());
                added.add(partition);
                for (var batch : each.acknowledgementBatches()) {
                    batches.computeIfAbsent(partition, _ -> new ArrayList<>())
                            .add(new Batch(batch.firstOffset(), batch.lastOffset(), batch.acknowledgeTypes()));
                }
            }
        }
        List<Partition> forgotten = new ArrayList<>();
        for (var topic : body.forgottenTopicsData()) {
            topic.partitions().forEach(index -> forgotten.add(partition(topic.topicId(), index)));
        }
        var fetch = new ShareFetchApi.Request(
                Objects.requireNonNullElse(body.groupId(), ""),
                Objects.requireNonNullElse(body.memberId(), ""),
                body.shareSessionEpoch(),
                added,
                forgotten,
                decode(batches, body.isRenewAck()),
                new Bounds(
                        body.maxRecords(), body.maxBytes(), body.maxWaitMs(), body.shareAcquireMode() == RECORD_LIMIT));
        return delayErrors(request, body.maxWaitMs(), serve(request, fetch))
                .thenApply(response -> ShareResponses.fetched(request.cluster(), response));
    }

    private static CompletableFuture<ApiMessage> acknowledge(KafkaRequest request, ShareAcknowledgeRequestData body) {
        if (body.shareSessionEpoch() == ShareFetchApi.OPEN) {
            throw Errors.INVALID_SHARE_SESSION_EPOCH.exception("only ShareFetch can open a share session");
        }
        Map<Partition, List<Batch>> batches = new LinkedHashMap<>();
        for (var topic : body.topics()) {
            for (var each : topic.partitions()) {
                List<Batch> ofPartition = batches.computeIfAbsent(
                        partition(topic.topicId(), each.partitionIndex()), _ -> new ArrayList<>());
                for (var batch : each.acknowledgementBatches()) {
                    ofPartition.add(new Batch(batch.firstOffset(), batch.lastOffset(), batch.acknowledgeTypes()));
                }
            }
        }
        var acknowledge = new ShareFetchApi.Request(
                Objects.requireNonNullElse(body.groupId(), ""),
                Objects.requireNonNullElse(body.memberId(), ""),
                body.shareSessionEpoch(),
                List.of(),
                List.of(),
                decode(batches, body.isRenewAck()),
                Bounds.NONE);
        return serve(request, acknowledge)
                .thenApply(response -> ShareResponses.acknowledged(request.cluster(), response));
    }

    private static Partition partition(Uuid topicId, int index) {
        return new Partition(new UUID(topicId.getMostSignificantBits(), topicId.getLeastSignificantBits()), index);
    }

    private static Map<Partition, Result<List<QueueAck>>> decode(
            Map<Partition, List<Batch>> batches, boolean mayRenew) {
        Map<Partition, Result<List<QueueAck>>> acks = new LinkedHashMap<>();
        batches.forEach((partition, each) -> acks.put(partition, AcknowledgementBatches.decode(each, mayRenew)));
        return acks;
    }

    private static CompletableFuture<ShareFetchApi.Response> serve(KafkaRequest request, ShareFetchApi.Request body) {
        ShareFetchApi api = request.api().shareFetch();
        KafkaConnection connection = request.connection().orElseThrow();
        ShareSessions.Connection sessions = connection.state(ShareSessions.Connection.class, () -> {
            var created = new ShareSessions.Connection();
            connection.onEnd(() -> api.disconnect(created));
            return created;
        });
        return api.serve(request, sessions, body);
    }

    private static CompletableFuture<ShareFetchApi.Response> delayErrors(
            KafkaRequest request, int maxWaitMs, CompletableFuture<ShareFetchApi.Response> served) {
        return served.handle((response, thrown) ->
                        response != null ? delayMs(response, maxWaitMs) : delayMs(thrown, maxWaitMs))
                .thenCompose(delayMs -> {
                    if (delayMs == 0) {
                        return served;
                    }
                    CompletableFuture<Boolean> elapsed = new CompletableFuture<>();
                    var _ = request.connection()
                            .orElseThrow()
                            .loop()
                            .schedule(() -> elapsed.complete(true), delayMs, TimeUnit.MILLISECONDS);
                    return elapsed.thenCompose(_ -> served);
                });
    }

    static long delayMs(ShareFetchApi.Response response, int maxWaitMs) {
        long delayMs = 0;
        for (ShareFetchApi.Outcome outcome : response.outcomes()) {
            if (!outcome.acquired().isEmpty()) {
                return 0;
            }
            Failure failure = outcome.fetchFailure();
            if (failure != null) {
                // The Java consumer buffers each of these, and throws one per poll before it returns later records.
                boolean isThrown = failure.reason() == ErrorReason.TOPIC_AUTHORIZATION_FAILED
                        || failure.reason() == ErrorReason.OBJECT_CORRUPT;
                delayMs = Math.clamp(isThrown ? maxWaitMs : delayMs, ERROR_DELAY_MS, REJECTION_DELAY_MS);
            }
        }
        return delayMs;
    }

    private static long delayMs(@Nullable Throwable thrown, int maxWaitMs) {
        return Futures.cause(thrown) instanceof FailureException e
                        && e.failure().reason() == ErrorReason.FETCH_SESSION_NOT_FOUND
                ? 0
                : Math.clamp(maxWaitMs, ERROR_DELAY_MS, REJECTION_DELAY_MS);
    }
}
