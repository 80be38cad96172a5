package dev.balsa.client.consumer;

import dev.balsa.client.BalsaException;
import dev.balsa.client.TopicPartition;
import dev.balsa.common.record.InvalidBatchException;
import dev.balsa.common.record.RecordBatch;
import java.nio.ByteBuffer;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** The consumer's state for one partition: its position, prefetched batches and fetch backoff. */
final class AssignedPartition {
    static final long NO_POSITION = -1;

    private final TopicPartition partition;
    private final String topicId;
    private final BatchCursor cursor;
    private long position = NO_POSITION;
    private long nextFetchOffset = NO_POSITION;
    private boolean paused;
    private @Nullable OffsetQuery pendingQuery;
    private OffsetLookups.@Nullable Receiver lookup;
    private long skipBeforeMs;
    private @Nullable InFlightFetch call;
    private @Nullable BalsaException failure;
    private int failures;
    private long notBeforeMs;
    private int failedEpoch = -1;
    private boolean awaitsCommitted;
    private boolean revoked;
    private int readEpoch = -1;
    private long autoCommitted = NO_POSITION;
    private long endOffset = NO_POSITION;

    /** @param topicId empty if unknown, as with manual assignment */
    AssignedPartition(TopicPartition partition, String topicId, boolean checkCrcs) {
        this.partition = partition;
        this.topicId = topicId;
        this.cursor = new BatchCursor(checkCrcs);
    }

    TopicPartition partition() {
        return partition;
    }

    String topicId() {
        return topicId;
    }

    /** Clears the position until the committed offset has been fetched. */
    void awaitCommitted() {
        resetFetchState();
        position = NO_POSITION;
        nextFetchOffset = NO_POSITION;
        awaitsCommitted = true;
    }

    boolean awaitsCommitted() {
        return awaitsCommitted;
    }

    /** Returns the lag in records as of the last fetch response; empty before the first. */
    OptionalLong lag() {
        return endOffset == NO_POSITION || position == NO_POSITION
                ? OptionalLong.empty()
                : OptionalLong.of(Math.max(0, endOffset - position));
    }

    /** Throws the pending error, if any, unless the partition is paused. */
    void throwFailure() {
        if (failure != null && !paused) {
            throw failure;
        }
    }

    /** Returns the last auto-committed offset, or {@link #NO_POSITION}. */
    long autoCommitted() {
        return autoCommitted;
    }

    void autoCommitted(long offset) {
        autoCommitted = offset;
    }

    /** Stops fetching and returning records, pending revocation. */
    void revoke() {
        revoked = true;
    }

    boolean isRevoked() {
        return revoked;
    }

    /** Term of the leader that wrote the last record returned; -1 if there is none. */
    int readEpoch() {
        return readEpoch;
    }

    /** Returns the high watermark from the last fetch response, or {@link #NO_POSITION}. */
    long endOffset() {
        return endOffset;
    }

    void endOffset(long offset) {
        endOffset = offset;
    }

    /** Sets the position, discarding buffered batches and in-flight requests. */
    void seek(long offset) {
        resetFetchState();
        position = offset;
        nextFetchOffset = offset;
    }

    /** Clears the position until the query is resolved. */
    void seek(OffsetQuery query) {
        resetFetchState();
        position = NO_POSITION;
        nextFetchOffset = NO_POSITION;
        pendingQuery = query;
        skipBeforeMs = query instanceof OffsetQuery.Timestamp at ? at.timestampMs() : 0;
    }

    private void resetFetchState() {
        cursor.clear();
        if (call != null) {
            call.detach(this);
            call = null;
        }
        pendingQuery = null;
        lookup = null;
        awaitsCommitted = false;
        readEpoch = -1;
        skipBeforeMs = 0;
        failure = null;
        failures = 0;
        notBeforeMs = 0;
        failedEpoch = -1;
    }

    /** Sets the position from a completed offset lookup. */
    void onOffsetResolved(long offset) {
        awaitsCommitted = false;
        pendingQuery = null;
        lookup = null;
        position = offset;
        nextFetchOffset = offset;
    }

    /** Buffers fetched batches, skipping those before the fetch offset. */
    void add(ByteBuffer encoded) throws InvalidBatchException {
        while (encoded.hasRemaining()) {
            RecordBatch batch = RecordBatch.read(encoded);
            if (batch.nextOffset() > nextFetchOffset) {
                cursor.add(batch);
                nextFetchOffset = batch.nextOffset();
            }
        }
        failures = 0;
        failedEpoch = -1;
    }

    /** Advances the position past a record returned to the application. */
    void onRecordReturned(long nextOffset, int leaderEpoch) {
        advance(nextOffset);
        readEpoch = leaderEpoch;
    }

    void advance(long nextOffset) {
        position = nextOffset;
        nextFetchOffset = Math.max(nextFetchOffset, nextOffset);
    }

    boolean isFetchable(int maxBufferedBytes) {
        return position != NO_POSITION
                && !paused
                && !revoked
                && call == null
                && failure == null
                && cursor.bufferedBytes() < maxBufferedBytes;
    }

    /** Delays fetching until {@code untilMs}, or until a leader with a higher epoch is discovered. */
    void backOff(long untilMs, int epoch) {
        failures++;
        notBeforeMs = untilMs;
        failedEpoch = epoch;
    }

    boolean mayFetchFrom(int leaderEpoch, long nowMs) {
        return nowMs >= notBeforeMs || leaderEpoch > failedEpoch;
    }

    BatchCursor cursor() {
        return cursor;
    }

    long position() {
        return position;
    }

    long nextFetchOffset() {
        return nextFetchOffset;
    }

    boolean isPaused() {
        return paused;
    }

    void paused(boolean value) {
        paused = value;
    }

    @Nullable
    OffsetQuery pendingQuery() {
        return pendingQuery;
    }

    OffsetLookups.@Nullable Receiver lookup() {
        return lookup;
    }

    void lookup(OffsetLookups.Receiver receiver) {
        lookup = receiver;
    }

    /** After a seek by timestamp, leading records older than this are skipped. */
    long skipBeforeMs() {
        return skipBeforeMs;
    }

    void stopSkipping() {
        skipBeforeMs = 0;
    }

    @Nullable
    InFlightFetch call() {
        return call;
    }

    void call(@Nullable InFlightFetch value) {
        call = value;
    }

    /** Returns the error that {@code poll} throws until the next seek, or null. */
    @Nullable
    BalsaException failure() {
        return failure;
    }

    void fail(BalsaException cause) {
        failure = cause;
    }

    int failures() {
        return failures;
    }

    long notBeforeMs() {
        return notBeforeMs;
    }
}
