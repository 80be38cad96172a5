package dev.balsa.client.admin;

import com.google.protobuf.ByteString;
import dev.balsa.client.BalsaException;
import dev.balsa.client.Header;
import dev.balsa.client.Headers;
import dev.balsa.client.IsolationLevel;
import dev.balsa.client.net.BrokerFailure;
import dev.balsa.client.net.IsolationLevels;
import dev.balsa.proto.v1.Record;
import dev.balsa.proto.v1.RecordFilter;
import dev.balsa.proto.v1.SearchMatch;
import dev.balsa.proto.v1.SearchRange;
import dev.balsa.proto.v1.SearchRecordsRequest;
import dev.balsa.proto.v1.SearchRecordsResponse;
import dev.balsa.proto.v1.SearchServiceGrpc;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A search of one topic, which the brokers carry out in steps. It covers the records that exist at its first step, and
 * continues across leader changes. An abandoned search needs no clean-up. Not thread-safe.
 */
public final class RecordSearch {
    /** The most matches that one step can return. */
    public static final int MAX_STEP_MATCHES = 1_000;

    /**
     * The conditions that a record must all meet.
     *
     * @param key the whole key, or null for any
     * @param text occurs in the key, the value or a header; at most 1,024 bytes as UTF-8, and empty for any record
     * @param ignoreCase applies to the ASCII letters of the text
     * @param from the lowest timestamp, or null
     * @param to the highest timestamp, or null
     */
    public record Filter(
            byte @Nullable [] key,
            String text,
            boolean ignoreCase,
            @Nullable Instant from,
            @Nullable Instant to) {}

    /**
     * The position and beginning of a matching record. Consume its offset for all of it.
     *
     * @param timestampMs epoch milliseconds
     * @param key at most 256 bytes; null if there is none
     * @param value at most 1,024 bytes; null for a tombstone
     * @param truncated whether the key, the value or the headers are incomplete
     */
    public record Match(
            int partition,
            long offset,
            long timestampMs,
            byte @Nullable [] key,
            byte @Nullable [] value,
            List<Header> headers,
            boolean truncated) {}

    private final BrokerCalls calls;
    private final SearchRecordsRequest.Builder request;
    private long scannedOffsets;
    private boolean isComplete;

    RecordSearch(BrokerCalls calls, String topic, Filter filter, IsolationLevel isolation) {
        RecordFilter.Builder conditions =
                RecordFilter.newBuilder().setText(filter.text()).setIgnoreCase(filter.ignoreCase());
        Optional.ofNullable(filter.key()).map(ByteString::copyFrom).ifPresent(conditions::setKey);
        Optional.ofNullable(filter.from()).map(Instant::toEpochMilli).ifPresent(conditions::setFromTimeMs);
        Optional.ofNullable(filter.to()).map(Instant::toEpochMilli).ifPresent(conditions::setToTimeMs);
        this.calls = calls;
        this.request = SearchRecordsRequest.newBuilder()
                .setTopic(topic)
                .setFilter(conditions)
                .setIsolationLevel(IsolationLevels.toProto(isolation));
    }

    /**
     * Scans for about half a second, and returns the matches, if any, in offset order within each partition.
     *
     * @param maxMatches 1 to {@link #MAX_STEP_MATCHES}
     * @throws BalsaException also if all remaining partitions stay unavailable; the search can then be continued
     */
    public List<Match> next(int maxMatches) {
        if (isComplete) {
            return List.of();
        }
        SearchRecordsResponse response = calls.call(
                SearchServiceGrpc.getSearchRecordsMethod(),
                request.setMaxMatches(maxMatches).build(),
                RecordSearch::stall);
        request.setTopicId(response.getTopicId()).clearRanges();
        response.getRemainingList()
                .forEach(range -> request.addRanges(range.toBuilder().clearError()));
        scannedOffsets += response.getScannedOffsets();
        isComplete = response.getRemainingCount() == 0;
        return response.getMatchesList().stream().map(RecordSearch::match).toList();
    }

    /** Returns whether every partition has been scanned to its end. */
    public boolean isComplete() {
        return isComplete;
    }

    /** Returns the number of offsets that have been scanned. */
    public long scannedOffsets() {
        return scannedOffsets;
    }

    /** Returns the number of offsets that are left in the partitions whose leader has been reached. */
    public long remainingOffsets() {
        return request.getRangesList().stream()
                .mapToLong(range -> Math.max(0, range.getEndOffset() - range.getStartOffset()))
                .sum();
    }

    private static @Nullable BrokerFailure stall(SearchRecordsResponse response) {
        List<SearchRange> remaining = response.getRemainingList();
        boolean isStalled = response.getScannedOffsets() == 0
                && !remaining.isEmpty()
                && remaining.stream().allMatch(SearchRange::hasError);
        return isStalled ? BrokerFailure.of(remaining.get(0).getError()) : null;
    }

    private static Match match(SearchMatch match) {
        Record record = match.getRecord();
        Headers headers = new Headers();
        record.getHeadersList()
                .forEach(header -> headers.add(
                        header.getKey(),
                        header.getNullValue() ? null : header.getValue().toByteArray()));
        return new Match(
                match.getPartition(),
                record.getOffset(),
                record.getTimestampMs(),
                record.getHasKey() ? record.getKey().toByteArray() : null,
                record.getNullValue() ? null : record.getValue().toByteArray(),
                headers.toList(),
                match.getTruncated());
    }
}
