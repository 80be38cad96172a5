package dev.balsa.log.segment;

import dev.balsa.log.entry.EntryFrame;
import dev.balsa.log.entry.EntryHeader;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.log.RecoveredLog.ConfigurationAt;
import dev.balsa.raft.membership.Configuration;
import java.util.ArrayList;
import java.util.List;

/**
 * Accumulates a segment's summary and sparse index from its entries. Appends and scans share this code, so derived data
 * is identical across replicas and restarts. Used by one thread; others may read the index and the returned lists.
 */
final class SegmentStats {
    private final SegmentHeader header;
    private final int indexIntervalBytes;
    private final SparseIndex index;

    private long position;
    private long progressBytes;
    private long lastRowPosition;
    private long lastIndex;
    private int lastTerm;
    private int lastKind;
    private long nextOffset;
    private long maxTimestampMs = -1;
    private long firstAppendTimeMs;
    private long lastAppendTimeMs;
    private boolean corrupt;
    private ControlState control;
    private List<TermStart> terms = List.of();
    private List<ConfigurationAt> configurations = List.of();

    /** A segment without entries. */
    SegmentStats(SegmentHeader header, int indexIntervalBytes) {
        this.header = header;
        this.indexIntervalBytes = indexIntervalBytes;
        this.index = new SparseIndex();
        this.position = header.encodedBytes();
        this.lastIndex = header.baseIndex() - 1;
        this.lastTerm = header.previousTerm();
        this.nextOffset = header.baseOffset();
        this.control = header.prefix().control();
    }

    /** Resumes from the summary of a segment's first part. */
    SegmentStats(SegmentSummary summary, SparseIndex index, int indexIntervalBytes) {
        this.header = summary.header();
        this.indexIntervalBytes = indexIntervalBytes;
        this.index = index;
        this.position = summary.logBytes();
        this.progressBytes = summary.progressBytes();
        this.lastRowPosition = index.count() == 0 ? 0 : index.position(index.count() - 1);
        this.lastIndex = summary.lastIndex();
        this.lastTerm = summary.lastTerm();
        this.lastKind = summary.lastKind();
        this.nextOffset = summary.nextOffset();
        this.maxTimestampMs = summary.maxTimestampMs();
        this.firstAppendTimeMs = summary.firstAppendTimeMs();
        this.lastAppendTimeMs = summary.lastAppendTimeMs();
        this.control = summary.control();
        this.terms = summary.terms();
        this.configurations = summary.configurations();
    }

    /** Adds the entry at {@link #position}. */
    void add(Entry added) {
        EntryHeader entry = EntryFrame.header(added);
        Configuration configuration = added.configuration();
        control = control.after(added);
        if (index.count() == 0 || position - lastRowPosition >= indexIntervalBytes) {
            index.add(entry.baseOffset(), entry.index(), position, maxTimestampMs);
            lastRowPosition = position;
        }
        if (terms.isEmpty() || entry.term() != lastTerm) {
            terms = with(terms, new TermStart(entry.index(), entry.term(), entry.baseOffset()));
        }
        if (configuration != null) {
            configurations = with(configurations, new ConfigurationAt(entry.index(), configuration));
        }
        // If the first entry was skipped, use the next one's time; a time of 0 would trigger a roll by age.
        if (firstAppendTimeMs == 0) {
            firstAppendTimeMs = entry.appendTimeMs();
        }
        position += entry.lengthBytes();
        progressBytes += entry.kind().isProgress() ? entry.lengthBytes() : 0;
        lastIndex = entry.index();
        lastTerm = entry.term();
        lastKind = entry.kind().code();
        nextOffset = entry.nextOffset();
        maxTimestampMs = Math.max(maxTimestampMs, entry.maxTimestampMs());
        lastAppendTimeMs = Math.max(lastAppendTimeMs, entry.appendTimeMs());
    }

    /**
     * Skips corrupt entries of which only the end is known.
     *
     * @param known the last of them, or else the entry after them. Terms never decrease, so those of the entries before
     *     it are known only if the term has not changed
     */
    void skipTo(long position, long lastIndex, long nextOffset, EntryId known) {
        long firstIndex = this.lastIndex + 1;
        if (known.term() != lastTerm && known.index() != firstIndex) {
            if (known.index() > firstIndex) {
                terms = with(terms, new TermStart(firstIndex, EntryId.UNKNOWN_TERM, this.nextOffset));
            }
            terms = with(terms, new TermStart(known.index(), known.term(), nextOffset));
        } else if (known.term() != lastTerm || (terms.isEmpty() && firstIndex <= lastIndex)) {
            terms = with(terms, new TermStart(firstIndex, known.term(), this.nextOffset));
        }
        this.corrupt = true;
        this.position = position;
        this.lastIndex = lastIndex;
        this.lastTerm = known.term();
        this.lastKind = 0;
        this.nextOffset = nextOffset;
    }

    /**
     * Adopts the known end state if entries were skipped. They may have changed the configuration or control state, and
     * later segments must match other replicas'.
     */
    void endAt(SegmentPosition end) {
        if (!corrupt) {
            return;
        }
        LogPrefix prefix = end.prefix();
        long known = configurations.isEmpty()
                ? header.prefix().configurationIndex()
                : configurations.getLast().index();
        if (prefix.configurationIndex() > known) {
            configurations =
                    with(configurations, new ConfigurationAt(prefix.configurationIndex(), prefix.configuration()));
        }
        lastKind = end.lastKind();
        lastAppendTimeMs = prefix.appendTimeMs();
        if (firstAppendTimeMs == 0) {
            firstAppendTimeMs = lastAppendTimeMs;
        }
        control = prefix.control();
    }

    /** The position after the entries added so far. */
    SegmentPosition end(long segmentNumber) {
        return new SegmentPosition(prefixAtEnd(), lastKind, segmentNumber, position);
    }

    RollPolicy rollPolicy() {
        return new RollPolicy(position, lastKind, nextOffset > header.baseOffset(), control.segmentBytes());
    }

    private LogPrefix prefixAtEnd() {
        EntryId last = new EntryId(lastIndex, lastTerm);
        long appendTimeMs = Math.max(header.prefix().appendTimeMs(), lastAppendTimeMs);
        if (configurations.isEmpty()) {
            LogPrefix before = header.prefix();
            return new LogPrefix(
                    last, nextOffset, appendTimeMs, before.configurationIndex(), before.configuration(), control);
        }
        ConfigurationAt effective = configurations.getLast();
        return new LogPrefix(last, nextOffset, appendTimeMs, effective.index(), effective.configuration(), control);
    }

    /** Whether entries were skipped, leaving the summary and index incomplete. */
    boolean isCorrupt() {
        return corrupt;
    }

    SegmentHeader header() {
        return header;
    }

    SparseIndex index() {
        return index;
    }

    ControlState control() {
        return control;
    }

    long firstAppendTimeMs() {
        return firstAppendTimeMs;
    }

    long lastAppendTimeMs() {
        return lastAppendTimeMs;
    }

    long progressBytes() {
        return progressBytes;
    }

    long position() {
        return position;
    }

    long lastIndex() {
        return lastIndex;
    }

    int lastTerm() {
        return lastTerm;
    }

    long nextOffset() {
        return nextOffset;
    }

    long maxTimestampMs() {
        return maxTimestampMs;
    }

    List<TermStart> terms() {
        return terms;
    }

    List<ConfigurationAt> configurations() {
        return configurations;
    }

    SegmentSummary summary() {
        return new SegmentSummary(
                header,
                lastIndex,
                lastTerm,
                lastKind,
                nextOffset,
                position,
                0,
                maxTimestampMs,
                firstAppendTimeMs,
                lastAppendTimeMs,
                control,
                terms,
                configurations,
                progressBytes);
    }

    private static <T> List<T> with(List<T> list, T added) {
        List<T> longer = new ArrayList<>(list);
        longer.add(added);
        return List.copyOf(longer);
    }
}
