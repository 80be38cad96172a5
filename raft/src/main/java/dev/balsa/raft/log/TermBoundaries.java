package dev.balsa.raft.log;

import dev.balsa.raft.Check;
import java.util.Arrays;
import java.util.List;

/**
 * The first index of each term, like Kafka's leader epoch cache. Gives the term of any entry from memory, so finding
 * where a lagging follower diverges needs no disk read.
 *
 * <p>Corrupt entries may have {@link EntryId#UNKNOWN_TERM} until they are repaired. The base and the last entry never
 * do.
 */
final class TermBoundaries {
    private EntryId base;
    private long[] firstIndexes = new long[4];
    private int[] terms = new int[4];
    private int size;

    /** @param base the entry before the first one */
    TermBoundaries(EntryId base) {
        this.base = base;
    }

    /** Records the term of the next entry, which may be {@link EntryId#UNKNOWN_TERM}. */
    void append(long index, int term) {
        if (size > 0 && term == terms[size - 1]) {
            return;
        }
        int lastTerm = lastKnownTerm();
        Check.that(
                term >= lastTerm || term == EntryId.UNKNOWN_TERM,
                "entry {} has term {}, expected at least the previous term {}",
                index,
                term,
                lastTerm);
        if (size == terms.length) {
            firstIndexes = Arrays.copyOf(firstIndexes, size * 2);
            terms = Arrays.copyOf(terms, size * 2);
        }
        firstIndexes[size] = index;
        terms[size] = term;
        size++;
    }

    private int lastKnownTerm() {
        int at = size > 0 && terms[size - 1] == EntryId.UNKNOWN_TERM ? size - 2 : size - 1;
        return at < 0 ? base.term() : terms[at];
    }

    /**
     * Replaces the unknown terms by those in this list.
     *
     * @param starts the first entry of each term in storage, oldest first
     */
    void fillUnknown(List<EntryId> starts) {
        long[] oldIndexes = firstIndexes.clone();
        int[] oldTerms = Arrays.copyOf(terms, size);
        size = 0;
        for (int at = 0; at < oldTerms.length; at++) {
            if (oldTerms[at] == EntryId.UNKNOWN_TERM) {
                appendRange(starts, oldIndexes[at], oldIndexes[at + 1]);
            } else {
                append(oldIndexes[at], oldTerms[at]);
            }
        }
    }

    private void appendRange(List<EntryId> starts, long fromIndex, long endIndex) {
        int firstTerm = EntryId.UNKNOWN_TERM;
        for (EntryId start : starts) {
            firstTerm = start.index() <= fromIndex ? start.term() : firstTerm;
        }
        append(fromIndex, firstTerm);
        for (EntryId start : starts) {
            if (start.index() > fromIndex && start.index() < endIndex) {
                append(start.index(), start.term());
            }
        }
    }

    /**
     * Removes this index and all later ones, including a term that starts exactly there. An election without data
     * leaves such a boundary at the end of the log, and keeping it would give the next entry a wrong term start
     * (KAFKA-10706).
     */
    void truncateFrom(long index) {
        Check.that(
                index > base.index(),
                "cannot truncate from index {}: expected an index after the base {}",
                index,
                base.index());
        while (size > 0 && firstIndexes[size - 1] >= index) {
            size--;
        }
    }

    /**
     * Advances the base.
     *
     * @param newBase an entry of this log
     * @param lastIndex the last index of the log
     */
    void startAfter(EntryId newBase, long lastIndex) {
        Check.that(
                matches(newBase.index(), newBase.term()),
                "the new base {} has term {}, expected the log's term {}",
                newBase.index(),
                newBase.term(),
                termOrUnknown(newBase.index()));
        int at = boundaryOf(newBase.index());
        long runEnd = at + 1 < size ? firstIndexes[at + 1] - 1 : lastIndex;
        // A term that spans the new base now starts directly after it.
        boolean spansBase = at >= 0 && runEnd > newBase.index();
        int from = spansBase ? at : at + 1;
        if (spansBase) {
            firstIndexes[at] = newBase.index() + 1;
        }
        System.arraycopy(firstIndexes, from, firstIndexes, 0, size - from);
        System.arraycopy(terms, from, terms, 0, size - from);
        size -= from;
        base = newBase;
    }

    /** Removes all boundaries and sets a new base. */
    void resetTo(EntryId newBase) {
        size = 0;
        base = newBase;
    }

    /** Term of the last entry, the base's if there is none. */
    int lastTerm() {
        return size == 0 ? base.term() : terms[size - 1];
    }

    /**
     * Term of the entry at an index from the base to the last one; the caller knows where the log ends.
     *
     * @throws dev.balsa.raft.InvariantViolation if the term is unknown
     */
    int termAt(long index) {
        int term = termOrUnknown(index);
        Check.that(isKnown(index, term), "the term of the corrupt entry {} is unknown", index);
        return term;
    }

    /** Like {@link #termAt}, but returns {@link EntryId#UNKNOWN_TERM} instead of failing. */
    int termOrUnknown(long index) {
        int at = boundaryOf(index);
        return at < 0 ? base.term() : terms[at];
    }

    boolean isKnown(long index) {
        return isKnown(index, termOrUnknown(index));
    }

    private boolean isKnown(long index, int term) {
        return index <= base.index() || term != EntryId.UNKNOWN_TERM;
    }

    /** Whether the entry has this term, or an unknown one. */
    boolean matches(long index, int term) {
        int known = termOrUnknown(index);
        return known == term || !isKnown(index, known);
    }

    /** First index of the run of entries that have the same term as the one at {@code index}. */
    long firstIndexOfTermAt(long index) {
        int at = boundaryOf(index);
        return at < 0 ? base.index() : firstIndexes[at];
    }

    /**
     * The last index whose entry is known to have this term, -1 if there is none.
     *
     * @param lastIndex the last index of the log
     */
    long lastIndexOfTerm(int term, long lastIndex) {
        for (int at = size - 1; at >= 0 && (terms[at] >= term || terms[at] == EntryId.UNKNOWN_TERM); at--) {
            if (terms[at] == term) {
                return at == size - 1 ? lastIndex : firstIndexes[at + 1] - 1;
            }
        }
        return term == base.term() && base.index() > 0 ? base.index() : -1;
    }

    /** The boundary that covers the index, -1 for the base itself. */
    private int boundaryOf(long index) {
        Check.that(index >= base.index(), "index {} is before the base index {}", index, base.index());
        if (size > 0 && index >= firstIndexes[size - 1]) {
            return size - 1;
        }
        int found = Arrays.binarySearch(firstIndexes, 0, size, index);
        return found >= 0 ? found : -found - 2;
    }
}
