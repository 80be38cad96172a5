package dev.balsa.broker.partition.fetch;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.partition.common.Callbacks;
import dev.balsa.broker.partition.common.PartitionLeadership;
import dev.balsa.broker.partition.state.PartitionState;
import dev.balsa.log.PartitionLog;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.runtime.RaftGroup;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Searches the object store, the segments, and then the entries that were not yet in segments when the attempt
 * began. The scans run on the cold-read pool and all other steps on the event loop. An attempt is repeated if
 * records were deleted, also only locally, or evicted from memory meanwhile.
 */
final class TimestampSearch {
    private static final int SEARCH_BYTES = 1 << 20;
    private static final int MAX_SEARCHES = 3;

    /** @param onDownload called on any thread whenever the search has to wait for the object store */
    record Query(
            long timestampMs,
            Isolation isolation,
            Consumer<Optional<TimestampMatch>> found,
            Consumer<Failure> failed,
            Runnable onDownload) {}

    private final ReadPath reads;
    private final RaftGroup group;
    private final PartitionLog log;
    private final PartitionLeadership leadership;
    private final PartitionState state;
    private final RemoteRecords remote;
    private final Query query;
    private long fromOffset;
    private int attempts;

    TimestampSearch(
            ReadPath reads,
            RaftGroup group,
            PartitionLog log,
            PartitionLeadership leadership,
            PartitionState state,
            RemoteRecords remote,
            Query query) {
        this.reads = reads;
        this.group = group;
        this.log = log;
        this.leadership = leadership;
        this.state = state;
        this.remote = remote;
        this.query = query;
    }

    void start() {
        Failure rejection = ++attempts > MAX_SEARCHES ? ReadPath.tooManyColdReads() : reads.checkLeader();
        if (rejection != null) {
            Callbacks.complete(query.failed(), rejection);
        } else {
            search();
        }
    }

    private void search() {
        long startOffset = Math.max(fromOffset, reads.startOffset());
        TimestampScan scan = query.isolation() == Isolation.READ_COMMITTED
                ? new TimestampScan(
                        query.timestampMs(),
                        startOffset,
                        reads.lastStableOffset(),
                        state.transactions().aborted())
                : new TimestampScan(query.timestampMs(), startOffset, Long.MAX_VALUE, null);
        if (reads.isRemote(startOffset)) {
            searchRemote(scan);
        } else {
            reads.inBackground(
                    () -> scan.inSegments(log),
                    stored -> onLocalSegments(scan, stored),
                    e -> onError(scan, e),
                    query.failed());
        }
    }

    private void searchRemote(TimestampScan scan) {
        long localOffset = reads.localStartOffset();
        Optional<RemoteRecords.Search> started;
        try {
            started = remote.search(scan, localOffset, query.onDownload());
        } catch (FailureException e) {
            Callbacks.complete(query.failed(), e.failure());
            return;
        }
        if (started.isEmpty()) {
            fromOffset = localOffset;
            attempts--;
            start();
            return;
        }
        RemoteRecords.Search search = started.get();
        var _ = search.progress()
                .whenComplete((progress, thrown) -> group.execute(() -> {
                    if (thrown == null) {
                        onSegments(scan, progress);
                    } else if (search.offset() < reads.startOffset() || !leadership.isLeader()) {
                        start();
                    } else {
                        Callbacks.complete(query.failed(), search.failure().apply(thrown));
                    }
                }));
    }

    private void onLocalSegments(TimestampScan scan, TimestampScan.Progress stored) {
        if (reads.isRemote(scan.fromOffset())) {
            start();
        } else {
            onSegments(scan, stored);
        }
    }

    private void onSegments(TimestampScan scan, TimestampScan.Progress stored) {
        if (stored.match().isPresent()) {
            finish(scan, stored.match());
        } else if (stored.resumeOffset() >= 0) {
            fromOffset = stored.resumeOffset();
            attempts = 0;
            start();
        } else {
            candidatesInMemory(scan, stored.storedIndex() + 1)
                    .ifPresentOrElse(candidates -> scanMemory(scan, candidates), this::start);
        }
    }

    private void scanMemory(TimestampScan scan, List<Entry> candidates) {
        reads.inBackground(
                () -> scan.inEntries(candidates), match -> finish(scan, match), e -> onError(scan, e), query.failed());
    }

    private void finish(TimestampScan scan, Optional<TimestampMatch> match) {
        if (scan.fromOffset() < reads.startOffset()) {
            start();
        } else {
            // The last stable offset may lie inside a batch if the log start offset does.
            long endOffset = Math.min(reads.highWatermark(), scan.stableOffset());
            Callbacks.complete(query.found(), match.filter(record -> record.offset() < endOffset));
        }
    }

    private void onError(TimestampScan scan, Exception problem) {
        // A stopped replica has closed its segments, which is no sign of corruption. The retry reports the stop.
        if (scan.fromOffset() < reads.startOffset() || reads.isRemote(scan.fromOffset()) || leadership.isHalted()) {
            start();
        } else {
            Callbacks.complete(query.failed(), reads.unreadable(problem));
        }
    }

    /** @return empty if some entries from {@code fromIndex} on were evicted from memory meanwhile */
    private Optional<List<Entry>> candidatesInMemory(TimestampScan scan, long fromIndex) {
        List<Entry> candidates = new ArrayList<>();
        long index = fromIndex;
        while (index <= reads.appliedIndex()) {
            List<Entry> entries = group.inMemory(index, reads.appliedIndex(), SEARCH_BYTES);
            if (entries.isEmpty()) {
                return Optional.empty();
            }
            entries.stream().filter(scan::isCandidate).forEach(candidates::add);
            index = entries.getLast().index() + 1;
        }
        return Optional.of(candidates);
    }
}
