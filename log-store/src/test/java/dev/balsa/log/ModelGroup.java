package dev.balsa.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.log.entry.ControlKinds;
import dev.balsa.log.entry.ControlPayload;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.log.entry.TestEntries;
import dev.balsa.log.segment.ControlState;
import dev.balsa.log.segment.LogPrefix;
import dev.balsa.raft.core.Persist;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.log.EntryKind;
import dev.balsa.raft.log.HardState;
import dev.balsa.raft.log.RecoveredLog;
import dev.balsa.raft.log.RecoveredLog.ConfigurationAt;
import dev.balsa.raft.log.SnapshotMetadata;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.raft.runtime.GroupDescriptor;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The reference model of one group: its log state after each write. A crash must leave the last durable state, a later
 * one, or a partial write. Entries below a committed log start offset may be missing.
 */
final class ModelGroup {
    /** The log after a write: where it begins, and all entries since. */
    record State(HardState hardState, LogPrefix base, List<Entry> entries) {
        long baseIndex() {
            return base.previous().index();
        }

        long lastIndex() {
            return baseIndex() + entries.size();
        }

        int lastTerm() {
            return entries.isEmpty()
                    ? base.previous().term()
                    : entries.getLast().term();
        }

        long nextOffset() {
            return entries.isEmpty() ? base.startOffset() : EntryFrame.nextOffset(entries.getLast());
        }

        Entry entry(long index) {
            return entries.get((int) (index - baseIndex() - 1));
        }

        List<Entry> upTo(long index) {
            return entries.subList(0, (int) (index - baseIndex()));
        }

        List<Entry> after(long index) {
            return entries.subList((int) (index - baseIndex()), entries.size());
        }

        /** Summarizes the entries up to an index. */
        LogPrefix prefixAt(long index) {
            EntryId previous = base.previous();
            long offset = base.startOffset();
            long appendTimeMs = base.appendTimeMs();
            ConfigurationAt configuration = new ConfigurationAt(base.configurationIndex(), base.configuration());
            long logStart = base.control().logStartOffset();
            long segmentBytes = base.control().segmentBytes();
            for (Entry entry : upTo(index)) {
                previous = entry.id();
                offset = EntryFrame.nextOffset(entry);
                appendTimeMs = Math.max(appendTimeMs, EntryFrame.appendTimeMs(entry));
                Configuration changed = entry.configuration();
                configuration = changed == null ? configuration : new ConfigurationAt(entry.index(), changed);
                logStart = Math.max(logStart, ControlPayload.logStart(entry));
                segmentBytes =
                        ControlPayload.segmentBytes(entry) > 0 ? ControlPayload.segmentBytes(entry) : segmentBytes;
            }
            return new LogPrefix(
                    previous,
                    offset,
                    appendTimeMs,
                    configuration.index(),
                    configuration.configuration(),
                    new ControlState(logStart, segmentBytes));
        }
    }

    final GroupDescriptor descriptor;
    private final SplittableRandom random;
    private final boolean rollsOften;

    /** The event loop's view; the last of {@link #states}. */
    private State state = new State(HardState.INITIAL, LogPrefix.EMPTY, List.of());

    /** States by number of the write that led there; the first is known to be durable. */
    private final TreeMap<Long, State> states = new TreeMap<>();

    private long writes;
    private long committed;
    private long retainedFrom = Long.MAX_VALUE;
    private long seq;
    private @Nullable PartitionLog log;

    ModelGroup(GroupDescriptor descriptor, SplittableRandom random) {
        this(descriptor, random, /* rollsOften= */ true);
    }

    ModelGroup(GroupDescriptor descriptor, SplittableRandom random, boolean rollsOften) {
        this.rollsOften = rollsOften;
        this.descriptor = descriptor;
        this.random = random;
        states.put(0L, state);
    }

    State state() {
        return state;
    }

    long committedIndex() {
        return committed;
    }

    PartitionLog log() {
        PartitionLog open = log;
        assertNotNull(open);
        return open;
    }

    long writes() {
        return writes;
    }

    void attach(PartitionLog to) {
        log = to;
    }

    /** Everything up to this write is durable. */
    void onDurable(long write) {
        states.headMap(write, false).clear();
    }

    // ---- operations -------------------------------------------------------------------------------------------------

    Persist vote() {
        int term = state.hardState().term() + random.nextInt(3);
        boolean sameTerm = term == state.hardState().term();
        var votedFor = sameTerm && state.hardState().votedFor() != null
                ? state.hardState().votedFor()
                : random.nextBoolean() ? descriptor.self() : null;
        return next(null, state.base(), state.entries(), 0, new HardState(term, votedFor), List.of());
    }

    Persist append() {
        return next(
                null,
                state.base(),
                state.entries(),
                0,
                null,
                randomEntries(state.base(), state.entries(), random.nextInt(1, 5)));
    }

    /** Null if everything is committed. */
    @Nullable
    Persist truncate() {
        if (committed >= state.lastIndex()) {
            return null;
        }
        long from = random.nextLong(Math.max(committed, state.baseIndex()) + 1, state.lastIndex() + 1);
        List<Entry> kept = state.upTo(from - 1);
        HardState hardState = random.nextBoolean() ? higherTerm() : null;
        return next(null, state.base(), kept, from, hardState, randomEntries(state.base(), kept, random.nextInt(0, 4)));
    }

    private HardState higherTerm() {
        return new HardState(Math.max(state.hardState().term(), state.lastTerm()) + 1, null);
    }

    Persist emptyWrite() {
        return next(null, state.base(), state.entries(), 0, null, List.of());
    }

    /** A random snapshot beyond this replica's commit index. */
    LogPrefix leaderSnapshot() {
        long index = committed + 1 + random.nextInt(30);
        int term = Math.max(1, state.lastTerm()) + random.nextInt(2);
        boolean isConfigured = random.nextBoolean();
        return new LogPrefix(
                new EntryId(index, term),
                state.nextOffset() + random.nextInt(50),
                random.nextInt(1_000),
                isConfigured ? 1 + random.nextLong(index) : 0,
                isConfigured ? TestEntries.randomConfiguration(random) : Configuration.EMPTY,
                new ControlState(random.nextInt(20), random.nextInt(3) == 0 ? 4_000 + random.nextInt(9_000) : 0));
    }

    Persist reset(LogPrefix prefix) {
        List<Entry> added = randomEntries(prefix, List.of(), random.nextInt(0, 4));
        Persist write = next(
                prefix.toSnapshotMetadata(descriptor.initialConfiguration()),
                prefix,
                List.of(),
                0,
                random.nextBoolean() ? higherTerm() : null,
                added);
        committed = prefix.previous().index();
        retainedFrom = Long.MAX_VALUE;
        log().retainFrom(retainedFrom);
        return write;
    }

    /** Raises the commit index, also over entries that are not durable here yet. */
    void commit() {
        if (committed < state.lastIndex()) {
            committed = random.nextLong(committed + 1, state.lastIndex() + 1);
            log().onCommitted(committed);
        }
    }

    void commitAll() {
        committed = state.lastIndex();
        log().onCommitted(committed);
    }

    /** Most often makes this a follower without readers, which writes with direct I/O. */
    void changeRole() {
        log().setServesReaders(random.nextInt(3) == 0);
    }

    /** Starts or stops retaining entries near the log start. */
    void toggleRetention() {
        if (log().snapshotMetadata().id().index() < state.baseIndex()) {
            // A pending reset will discard the old log, including retained entries.
            return;
        }
        retainedFrom = retainedFrom == Long.MAX_VALUE
                ? log().snapshotMetadata().id().index() + 1 + random.nextInt(20)
                : Long.MAX_VALUE;
        log().retainFrom(retainedFrom);
    }

    private List<Entry> randomEntries(LogPrefix base, List<Entry> before, int count) {
        List<Entry> entries = new ArrayList<>();
        long index = base.previous().index() + before.size();
        int term = Math.max(Math.max(state.lastTerm(), base.previous().term()), 1)
                + (before.size() < state.entries().size() ? 1 : random.nextInt(2));
        long nextOffset = before.isEmpty() ? base.startOffset() : EntryFrame.nextOffset(before.getLast());
        for (int i = 0; i < count; i++) {
            index++;
            Entry entry = randomEntry(index, term, nextOffset);
            entries.add(entry);
            nextOffset = EntryFrame.nextOffset(entry);
        }
        return entries;
    }

    private Entry randomEntry(long index, int term, long nextOffset) {
        if (index % 40 >= 30) {
            // A drained queue, which fills segments without records.
            return EntryFrame.control(
                    EntryKind.progress(64), index, term, nextOffset, 1000, new byte[random.nextInt(8_000)]);
        }
        // Only the first four cases are control entries.
        return switch (random.nextInt(rollsOften ? 16 : 400)) {
            case 0, 1 -> TestEntries.configuration(index, term, nextOffset, TestEntries.randomConfiguration(random));
            case 2 ->
                EntryFrame.control(
                        ControlKinds.LOG_START,
                        index,
                        term,
                        nextOffset,
                        1000,
                        ControlPayload.logStart(1 + random.nextLong(nextOffset + 1)));
            case 3 ->
                EntryFrame.control(
                        ControlKinds.ROLL,
                        index,
                        term,
                        nextOffset,
                        1000,
                        random.nextBoolean()
                                ? ControlPayload.roll()
                                : ControlPayload.roll(3_000 + random.nextInt(9_000)));
            default -> {
                int size = random.nextInt(6) == 0 ? random.nextInt(14_000) : random.nextInt(700);
                // Around and above the size of a journal file.
                size += size % 400 == 0 ? 50_000 + random.nextInt(60_000) : 0;
                yield size % 16 == 1
                        ? TestEntries.sparse(index, term, nextOffset, 1000 + index, random)
                        : TestEntries.data(index, term, nextOffset, 1 + random.nextInt(3), 1000 + index, size, random);
            }
        };
    }

    private Persist next(
            @Nullable SnapshotMetadata reset,
            LogPrefix base,
            List<Entry> kept,
            long truncateFrom,
            @Nullable HardState hardState,
            List<Entry> added) {
        List<Entry> entries = new ArrayList<>(kept);
        entries.addAll(added);
        state = new State(hardState == null ? state.hardState() : hardState, base, entries);
        states.put(++writes, state);
        return new Persist(++seq, reset, truncateFrom, hardState, added, List.of());
    }

    // ---- while it runs
    // ------------------------------------------------------------------------------------------------

    /** Compares a random segment read with the model, and checks that retained entries exist. */
    void compareStored() throws IOException {
        LogPrefix prefix = LogPrefix.of(log().snapshotMetadata());
        long first = prefix.previous().index() + 1;
        if (first <= state.baseIndex()) {
            // A reset is still pending.
            return;
        }
        long stored = log().storedIndex();
        assertTrue(stored <= committed);
        assertTrue(retainedFrom >= first, () -> retainedFrom + " was retained, but the log starts at " + first);
        assertEquals(state.prefixAt(first - 1), prefix);
        if (stored >= first) {
            for (Entry entry : log().read(random.nextLong(first, stored + 1), 2_000)) {
                assertTrue(
                        Arrays.equals(state.entry(entry.index()).frame(), entry.frame()),
                        () -> "wrong content of " + entry);
            }
        }
    }

    // ---- after a crash
    // ------------------------------------------------------------------------------------------------

    /** Checks the recovered log against the allowed states and continues from it. */
    void verifyRecovered(PartitionLog found) throws IOException {
        log = found;
        assertEquals(descriptor, found.descriptor());
        RecoveredLog recovered = found.recovered();
        LogPrefix prefix = LogPrefix.of(found.snapshotMetadata());
        assertEquals(prefix.previous(), recovered.baseId());
        List<Entry> entries = readAll(found, recovered);
        assertEquals(prefix.previous().index() + entries.size(), recovered.lastIndex());
        State actual = new State(recovered.hardState(), prefix, entries);
        long at = match(actual);
        assertDerived(recovered, actual);
        assertTrue(recovered.commitHint() <= committed, "commit hint exceeds the commit index");
        assertTrue(recovered.storedIndex() <= committed, "uncommitted entries in segments");
        // The commit index may regress, but committed durable entries must survive.
        states.clear();
        writes = Math.max(at, writes) + 1;
        states.put(writes, actual);
        state = actual;
        committed = Math.min(committed, recovered.commitHint());
        retainedFrom = Long.MAX_VALUE;
    }

    /** Returns the write that the log reflects; it must be an allowed state or lie between two. */
    private long match(State actual) {
        for (var each : states.descendingMap().entrySet()) {
            State allowed = each.getValue();
            boolean isSameLog = actual.hardState().equals(allowed.hardState())
                    && actual.baseIndex() >= allowed.baseIndex()
                    && actual.lastIndex() <= allowed.lastIndex()
                    && actual.baseIndex() <= allowed.lastIndex()
                    && actual.base().equals(allowed.prefixAt(actual.baseIndex()))
                    && same(
                            allowed.after(actual.baseIndex())
                                    .subList(0, actual.entries().size()),
                            actual.entries());
            if (isSameLog && (actual.lastIndex() == allowed.lastIndex() || isWithin(each.getKey(), actual))) {
                assertDeletionAllowed(allowed, actual);
                return each.getKey();
            }
        }
        throw new AssertionError(descriptor.group() + ": found " + actual + "\n durable "
                + states.firstEntry().getValue() + "\n submitted " + states);
    }

    /**
     * A large write goes into several frames: its truncation and hard state with the first entries, then the others.
     */
    private boolean isWithin(long write, State actual) {
        State after = states.get(write);
        Long lower = states.lowerKey(write);
        if (lower == null || after == null) {
            return false;
        }
        State before = states.get(lower);
        return before != null && actual.lastIndex() >= commonEnd(before, after);
    }

    /** Index of the last entry that two states have in common. */
    private static long commonEnd(State one, State other) {
        if (one.baseIndex() != other.baseIndex()) {
            return other.baseIndex();
        }
        long index = one.baseIndex();
        while (index < Math.min(one.lastIndex(), other.lastIndex())
                && Arrays.equals(
                        one.entry(index + 1).frame(), other.entry(index + 1).frame())) {
            index++;
        }
        return index;
    }

    private void assertDeletionAllowed(State allowed, State actual) {
        if (actual.baseIndex() > allowed.baseIndex()) {
            long committedHere = Math.min(committed, allowed.lastIndex());
            long logStart = allowed.prefixAt(committedHere).control().logStartOffset();
            assertTrue(
                    actual.base().startOffset() <= logStart,
                    () -> "begins at offset " + actual.base().startOffset() + ", but the log start offset is "
                            + logStart);
        }
    }

    private static boolean same(List<Entry> expected, List<Entry> found) {
        for (int i = 0; i < expected.size(); i++) {
            if (!Arrays.equals(expected.get(i).frame(), found.get(i).frame())) {
                return false;
            }
        }
        return expected.size() == found.size();
    }

    private static List<Entry> readAll(PartitionLog log, RecoveredLog recovered) throws IOException {
        List<Entry> entries = new ArrayList<>();
        long base = recovered.baseId().index();
        while (base + entries.size() < recovered.storedIndex()) {
            for (Entry entry : log.read(base + entries.size() + 1, 30_000)) {
                if (entry.index() <= recovered.storedIndex()) {
                    assertEquals(base + entries.size() + 1, entry.index());
                    entries.add(entry);
                }
            }
        }
        assertTrue(
                recovered.lastIndex() == base || !recovered.tail().isEmpty(),
                "the last entry must come with the recovered log");
        for (Entry entry : recovered.tail()) {
            if (entry.index() > base + entries.size()) {
                assertEquals(base + entries.size() + 1, entry.index());
                entries.add(entry);
            } else {
                assertTrue(Arrays.equals(
                        entries.get((int) (entry.index() - base) - 1).frame(), entry.frame()));
            }
        }
        if (recovered.lastIndex() > base) {
            assertEquals(recovered.lastIndex(), recovered.tail().getLast().index());
        }
        return entries;
    }

    private void assertDerived(RecoveredLog recovered, State actual) {
        List<EntryId> terms = new ArrayList<>();
        List<ConfigurationAt> configurations = new ArrayList<>();
        for (Entry entry : actual.entries()) {
            if (terms.isEmpty() || terms.getLast().term() != entry.term()) {
                terms.add(entry.id());
            }
            Configuration configuration = entry.configuration();
            if (configuration != null) {
                configurations.add(new ConfigurationAt(entry.index(), configuration));
            }
        }
        assertEquals(terms, recovered.terms());
        assertEquals(configurations, recovered.configurations());
        assertEquals(
                actual.base().configurationIndex() == 0
                        ? descriptor.initialConfiguration()
                        : actual.base().configuration(),
                recovered.baseConfiguration());
    }
}
