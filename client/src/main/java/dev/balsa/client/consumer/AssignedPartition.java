package dev.balsa.client.consumer;

import dev.balsa.client.AuthorizationException;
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

    /**
     * The application's demand since it last assigned, paused or moved the partition. Other calls also run
     * the event loop, and must not resolve or reset a position as a side effect.
     */
    private enum Demand {
        NONE,
        POSITION,
        RECORDS
    }

    private final TopicPartition partition;
    private final BatchCursor cursor;
    private final ReplicaChoice replica = new ReplicaChoice();
    private Runnable activate = () -> {};
    private String topicId;
    private boolean topicConfirmed;
    private boolean topicRejected;
    private boolean isNew;
    private long position = NO_POSITION;
    private long nextFetchOffset = NO_POSITION;
    private boolean paused;
    private Demand demand = Demand.NONE;
    private @Nullable OffsetQuery pendingQuery;
    private OffsetLookups.@Nullable Receiver lookup;
    private @Nullable FetchSession session;
    private @Nullable BalsaException failure;
    private int failures;
    private long notBeforeMs;
    private int failedEpoch = -1;
    private boolean awaitsCommitted;
    private boolean revoked;
    private boolean released;
    private boolean suspended;
    private boolean failureReported;
    private boolean endOffsetRequested;
    private int readEpoch = -1;
    private long autoCommitted = NO_POSITION;
    private long endOffset = NO_POSITION;

    /** @param topicId empty if unknown, as with manual assignment */
    AssignedPartition(TopicPartition partition, String topicId, boolean checkCrcs) {
        this.partition = partition;
        this.topicId = topicId;
        this.topicConfirmed = !topicId.isEmpty();
        this.cursor = new BatchCursor(checkCrcs);
    }

    /** Sets the callback for every change that can end {@link #isIdle}. */
    void onActivity(Runnable callback) {
        activate = callback;
    }

    /** Returns whether the partition only waits for new records, so that polls and fetches need not visit it. */
    boolean isIdle() {
        return session != null && isFetchable(1) && position == nextFetchOffset && !hasBacklog() && !topicRejected;
    }

    /** Returns whether records are known to exist after those fetched. */
    boolean hasBacklog() {
        return nextFetchOffset < endOffset;
    }

    ReplicaChoice replica() {
        return replica;
    }

    TopicPartition partition() {
        return partition;
    }

    String topicId() {
        return topicId;
    }

    /** Sets the topic that requests name. The position belongs to it only after {@link #confirmTopic}. */
    void bindTopic(String id) {
        topicId = id;
        topicConfirmed = false;
        topicRejected = false;
        endOffset = NO_POSITION;
        endOffsetRequested = false;
        autoCommitted = NO_POSITION;
    }

    /** Records that a broker has served a request with the topic id. */
    void confirmTopic() {
        topicConfirmed = true;
        topicRejected = false;
    }

    boolean isTopicConfirmed() {
        return topicConfirmed;
    }

    /** Records that a broker knows no topic with this id. */
    void rejectTopic() {
        topicRejected = true;
        activate.run();
    }

    boolean isTopicRejected() {
        return topicRejected;
    }

    /** Records that the partition was created while the consumer was reading its topic name or pattern. */
    void markNew() {
        isNew = true;
    }

    boolean isNew() {
        return isNew;
    }

    /** Clears the position until the committed offset has been fetched. */
    void awaitCommitted() {
        clearPosition();
        awaitsCommitted = true;
    }

    boolean awaitsCommitted() {
        return awaitsCommitted;
    }

    /** Returns the lag in records as of the last known end offset; empty if there is none. */
    OptionalLong lag() {
        return endOffset == NO_POSITION || position == NO_POSITION
                ? OptionalLong.empty()
                : OptionalLong.of(Math.max(0, endOffset - position));
    }

    /** Returns whether an error that the application has not seen is next in line, after all buffered records. */
    boolean hasUnreportedFailure() {
        return failure != null && !failureReported && cursor.bufferedBytes() == 0;
    }

    void markFailureReported() {
        failureReported = true;
        if (failure instanceof AuthorizationException) {
            // An administrator may grant access at any time, so the next poll asks again.
            failure = null;
        }
    }

    /** Returns whether poll may return this partition's records and errors. */
    boolean isReadable() {
        return !paused && !revoked && !suspended;
    }

    /** Withholds records while the partition is outside the subscription or the listener has not accepted it. */
    void suspended(boolean value) {
        suspended = value;
        activate.run();
    }

    /** Returns true once, so that the listener hears of the revocation or loss only once. */
    boolean release() {
        boolean first = !released;
        released = true;
        return first;
    }

    /** Returns true if the end offset is unknown and no lookup has been started for it. */
    boolean requestEndOffset() {
        boolean needed = endOffset == NO_POSITION && !endOffsetRequested;
        endOffsetRequested = true;
        return needed;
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
        activate.run();
    }

    boolean isRevoked() {
        return revoked;
    }

    /** Term of the leader that wrote the last record returned; -1 if there is none. */
    int readEpoch() {
        return readEpoch;
    }

    void endOffset(long offset) {
        // Fetch and lookup responses arrive in any order.
        endOffset = Math.max(endOffset, offset);
        activate.run();
    }

    /** Sets the position, discarding buffered batches and in-flight requests. */
    void seek(long offset) {
        resetFetchState();
        position = offset;
        nextFetchOffset = offset;
    }

    /** Clears the position until the query is resolved. */
    void seek(OffsetQuery query) {
        clearPosition();
        pendingQuery = query;
    }

    void clearPosition() {
        seek(NO_POSITION);
    }

    private void resetFetchState() {
        cursor.clear();
        if (session != null) {
            session.remove(this);
        }
        pendingQuery = null;
        lookup = null;
        awaitsCommitted = false;
        readEpoch = -1;
        failure = null;
        failures = 0;
        notBeforeMs = 0;
        failedEpoch = -1;
    }

    /** Sets the position from a completed offset lookup. */
    void onOffsetResolved(long offset) {
        confirmTopic();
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

    /** Continues fetching after records that the broker omitted. The position follows once the buffer is drained. */
    void skipTo(long offset) {
        nextFetchOffset = Math.max(nextFetchOffset, offset);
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
                && demand == Demand.RECORDS
                && isReadable()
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
        activate.run();
        if (paused && demand == Demand.RECORDS) {
            demand = Demand.POSITION;
        }
    }

    /** Suspends lookups and fetches until the next {@code poll} or {@code position}. */
    void clearDemand() {
        demand = Demand.NONE;
        activate.run();
    }

    void demandPosition() {
        if (demand == Demand.NONE) {
            demand = Demand.POSITION;
        }
    }

    void demandRecords() {
        demand = paused ? Demand.POSITION : Demand.RECORDS;
    }

    boolean isPositionDemanded() {
        return demand != Demand.NONE;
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

    @Nullable
    FetchSession session() {
        return session;
    }

    void session(@Nullable FetchSession value) {
        session = value;
        activate.run();
    }

    /** Returns the error that {@code poll} throws until the next seek, or null. */
    @Nullable
    BalsaException failure() {
        return failure;
    }

    void fail(BalsaException cause) {
        failure = cause;
        activate.run();
        failureReported = false;
    }

    int failures() {
        return failures;
    }

    long notBeforeMs() {
        return notBeforeMs;
    }
}
