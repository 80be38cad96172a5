package dev.balsa.broker.api.search;

import dev.balsa.broker.api.Failures;
import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.access.AccessControl;
import dev.balsa.broker.api.fetch.FetchApi;
import dev.balsa.broker.api.memory.FairExecutor;
import dev.balsa.broker.api.routing.PartitionRouter;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.Resource;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.v1.IsolationLevel;
import dev.balsa.proto.v1.PartitionError;
import dev.balsa.proto.v1.RecordFilter;
import dev.balsa.proto.v1.SearchRange;
import dev.balsa.proto.v1.SearchRecordsRequest;
import dev.balsa.proto.v1.SearchRecordsResponse;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * Divides one step of a search among the leaders, and merges their responses. The client holds the position, so a
 * search survives the loss of any broker and leaves nothing to clean up. Thread-safe and non-blocking.
 */
public final class SearchApi {
    private static final int DEFAULT_MATCHES = 100;
    private static final int MAX_MATCHES = 1_000;
    private static final int MAX_TEXT_BYTES = 1_024;
    private static final int LOCAL = -1;

    /** A silent leader delays the matches of the others by this much. */
    private static final long FORWARD_TIMEOUT_MS = 5_000;

    /** Keeps the response small while thousands of partitions are unavailable. */
    private static final int MAX_DETAILED_ERRORS = 100;

    /** Sends a part of a step to the leader of its ranges. */
    public interface Peers {
        CompletableFuture<SearchRecordsResponse> search(int leaderId, SearchRecordsRequest part, long timeoutNanos);
    }

    private record Part(List<SearchRange> requested, SearchRecordsResponse response) {}

    private final MetadataSource metadata;
    private final PartitionRouter router;
    private final FetchApi fetch;
    private final AccessControl accessControl;
    private final FairExecutor scans;
    private final MonotonicClock clock;

    /** @param executor decompresses and matches records; must not reject tasks */
    public SearchApi(
            MetadataSource metadata,
            PartitionRouter router,
            FetchApi fetch,
            AccessControl accessControl,
            Executor executor,
            MonotonicClock clock) {
        this.metadata = metadata;
        this.router = router;
        this.fetch = fetch;
        this.accessControl = accessControl;
        this.scans = new FairExecutor(executor);
        this.clock = clock;
    }

    /** Runs one step. A retriable error is reported in the ranges that it affects; any other fails the future. */
    public CompletableFuture<SearchRecordsResponse> search(
            RequestContext context, SearchRecordsRequest request, Peers peers) {
        return accessControl.ifAllowed(context, AclOperation.READ, Resource.topic(request.getTopic()), () -> {
            SearchRecordsRequest step = validate(request);
            if (!context.memory().reserve((long) step.getMaxMatches() * MatchExcerpts.MAX_BYTES)) {
                throw Failures.throttled("the searches in flight use too much memory; retry, or lower max_matches")
                        .toException();
            }
            List<CompletableFuture<Part>> parts = new ArrayList<>();
            Map<Integer, List<SearchRange>> rangesByLeader = new LinkedHashMap<>();
            for (SearchRange range : step.getRangesList()) {
                var target = router.route(new PartitionId(step.getTopic(), range.getPartition()));
                if (target instanceof PartitionRouter.Target.Unavailable(Failure failure)) {
                    parts.add(postpone(List.of(range), failure));
                    continue;
                }
                int leaderId = target instanceof PartitionRouter.Target.Remote remote && !step.getNoForward()
                        ? remote.leader().leaderId()
                        : LOCAL;
                rangesByLeader.computeIfAbsent(leaderId, _ -> new ArrayList<>()).add(range);
            }
            int matches = step.getMaxMatches();
            int leaders = rangesByLeader.size();
            for (var ranges : rangesByLeader.entrySet()) {
                // A leader that was left out would report no error, and the client would never give up.
                int share = Math.max(1, Math.ceilDiv(matches, leaders--));
                matches -= share;
                SearchRecordsRequest part = step.toBuilder()
                        .clearRanges()
                        .addAllRanges(ranges.getValue())
                        .setMaxMatches(share)
                        .setNoForward(true)
                        .build();
                parts.add(run(context, ranges.getKey(), part, peers));
            }
            return Futures.all(parts).thenApply(responses -> merge(step, responses));
        });
    }

    /** Returns the request with its defaults filled in. */
    private SearchRecordsRequest validate(SearchRecordsRequest request) throws FailureException {
        TopicName.checkForUsers(request.getTopic());
        Failures.checkRange("max_matches", request.getMaxMatches(), 0, MAX_MATCHES);
        RecordFilter filter = request.getFilter();
        Failures.checkRange(
                "the size of the text in bytes", filter.getTextBytes().size(), 0, MAX_TEXT_BYTES);
        if (filter.hasFromTimeMs() && filter.hasToTimeMs() && filter.getFromTimeMs() > filter.getToTimeMs()) {
            throw FailureException.invalid("the time range ends before it starts; swap the two times");
        }
        if (request.getIsolationLevel() == IsolationLevel.UNRECOGNIZED) {
            throw FailureException.invalid("unknown isolation level; use READ_UNCOMMITTED or READ_COMMITTED");
        }
        TopicImage topic = metadata.image().topic(request.getTopic());
        if (topic == null) {
            throw Failures.unknownTopic(request.getTopic()).toException();
        }
        String topicId = topic.id().toString();
        if (!request.getTopicId().isEmpty() && !request.getTopicId().equals(topicId)) {
            throw new FailureException(
                    ErrorReason.UNKNOWN_TOPIC,
                    "topic " + TopicName.quoted(topic.name()) + " was deleted and created again; start a new search");
        }
        SearchRecordsRequest.Builder step = request.toBuilder()
                .setTopicId(topicId)
                .clearRanges()
                .setMaxMatches(request.getMaxMatches() == 0 ? DEFAULT_MATCHES : request.getMaxMatches());
        List<PartitionId> partitions = new ArrayList<>();
        for (SearchRange range : request.getRangesList()) {
            PartitionId partition = new PartitionId(topic.name(), range.getPartition());
            if (router.route(partition) instanceof PartitionRouter.Target.Unavailable(Failure failure)
                    && failure.reason() == ErrorReason.UNKNOWN_PARTITION) {
                throw failure.toException();
            }
            if (range.getStartOffset() < 0 || range.getEndOffset() < 0) {
                throw FailureException.invalid("the range of " + partition + " has a negative offset; omit it instead");
            }
            partitions.add(partition);
            step.addRanges(range.toBuilder().clearError());
        }
        Failures.checkDistinct(partitions);
        if (partitions.isEmpty()) {
            topic.partitions().forEach(partition -> step.addRangesBuilder().setPartition(partition.partition()));
        }
        return step.build();
    }

    private CompletableFuture<Part> run(RequestContext context, int leaderId, SearchRecordsRequest part, Peers peers) {
        CompletableFuture<SearchRecordsResponse> response = leaderId == LOCAL
                ? new SearchStep(fetch, context, part, scans.forConnectionOf(context.memory()), clock).start()
                : peers.search(leaderId, part, context.timeoutNanos(FORWARD_TIMEOUT_MS));
        return response.thenApply(found -> new Part(part.getRangesList(), found))
                .exceptionallyCompose(thrown -> postpone(part.getRangesList(), Futures.failure(thrown)));
    }

    private static CompletableFuture<Part> postpone(List<SearchRange> ranges, Failure failure) {
        return Futures.of(() -> {
            PartitionError error = SearchStep.retriable(failure);
            SearchRecordsResponse.Builder response = SearchRecordsResponse.newBuilder();
            ranges.forEach(range -> response.addRemaining(range.toBuilder().setError(error)));
            return new Part(ranges, response.build());
        });
    }

    private static SearchRecordsResponse merge(SearchRecordsRequest step, List<Part> parts) {
        SearchRecordsResponse.Builder merged =
                SearchRecordsResponse.newBuilder().setTopicId(step.getTopicId());
        List<SearchRange> failed = new ArrayList<>();
        for (Part each : parts) {
            SearchRecordsResponse part = each.response();
            if (merged.getMatchesCount() + part.getMatchesCount() > step.getMaxMatches()) {
                // There are more leaders than max_matches. A later step finds this match again.
                merged.addAllRemaining(each.requested());
                continue;
            }
            merged.addAllMatches(part.getMatchesList())
                    .setScannedOffsets(merged.getScannedOffsets() + part.getScannedOffsets())
                    .setScannedBytes(merged.getScannedBytes() + part.getScannedBytes());
            for (SearchRange range : part.getRemainingList()) {
                if (!range.hasError()) {
                    merged.addRemaining(range);
                } else if (failed.size() < MAX_DETAILED_ERRORS) {
                    failed.add(range);
                } else {
                    failed.add(range.toBuilder()
                            .setError(
                                    range.getError().toBuilder().clearMessage().clearLeader())
                            .build());
                }
            }
        }
        return merged.addAllRemaining(failed).build();
    }
}
