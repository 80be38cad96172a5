package dev.balsa.log.segment;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.log.CorruptRange;
import dev.balsa.log.SegmentExtent;
import dev.balsa.log.crash.DiskOperation;
import dev.balsa.log.entry.ControlKinds;
import dev.balsa.log.entry.ControlPayload;
import dev.balsa.log.entry.CorruptEntryException;
import dev.balsa.log.io.FileHandle;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.log.EntryKind;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a peer's entries restore a corrupt log byte for byte. */
class SegmentRepairTest extends CorruptibleLogFixture {
    private static final int MAX_PASSES = 20;

    @Test
    void repair_restores_multiple_corruptions() throws IOException {
        var intact = disk.afterKill();
        Map<Path, byte[]> before = intact.contents();
        List<EntryId> terms = log.terms();
        int rejected = 0;
        int merged = 0;
        for (int seed = 0; seed < 1_000; seed++) {
            SplittableRandom chaos = new SplittableRandom(seed);
            disk = intact.afterKill();
            String context = "seed " + seed + corruptFiles(chaos, 5);
            try {
                reopen();
            } catch (CorruptEntryException headerLost) {
                rejected++;
                continue;
            }
            int segments = log.extents().size();
            assertNoTermIsGuessed(context);
            repairAll(chaos, context);
            assertReadsAll();
            assertEquals(terms, log.terms(), context);
            if (segments
                    < before.keySet().stream().filter(SegmentRepairTest::isLog).count()) {
                // A header could not be reconstructed, so its entries were merged into the previous segment.
                merged++;
                continue;
            }
            for (Map.Entry<Path, byte[]> file : before.entrySet()) {
                if (isLog(file.getKey())) {
                    assertArrayEquals(
                            file.getValue(), disk.content(file.getKey()), () -> context + ": " + file.getKey());
                }
            }
        }
        assertTrue(rejected < 50, rejected + " logs could not be opened");
        assertTrue(merged < 50, merged + " logs lost a header");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void appends_after_corruption_match_other_replicas(boolean isRoll) throws IOException {
        EntryKind last = isRoll ? ControlKinds.ROLL : ControlKinds.LOG_START;
        appendControl(last, last == ControlKinds.ROLL ? ControlPayload.roll(2_000) : ControlPayload.logStart(2));
        var intact = disk.afterKill();
        SegmentPosition end = checkpoint;
        append(60);
        List<Entry> more = entries.subList((int) end.lastIndex(), entries.size());
        Map<Path, byte[]> expected = disk.contents();
        checkpoint = end;
        int compared = 0;
        for (int seed = 0; seed < 1_000; seed++) {
            disk = intact.afterKill();
            Path file = activeFile();
            disk.delete(indexOf(file));
            SplittableRandom chaos = new SplittableRandom(seed);
            int position = chaos.nextInt((int) end.filePosition());
            try (FileHandle cut = disk.open(file)) {
                cut.truncate(position);
            }
            String context = "seed " + seed + ", cut at " + position;
            reopen();
            log.append(more);
            log.force();
            repairAll(chaos, context);
            for (Map.Entry<Path, byte[]> one : expected.entrySet()) {
                if (isLog(one.getKey())) {
                    compared++;
                    assertArrayEquals(one.getValue(), disk.content(one.getKey()), () -> context + ": " + one.getKey());
                }
            }
        }
        assertTrue(compared > 10_000, compared + " files compared");
    }

    @Test
    void repairs_truncated_segment_without_index_or_manifest() throws IOException {
        Path file = closedFile(2);
        byte[] before = disk.content(file);
        disk.delete(indexOf(file));
        disk.delete(SegmentNames.manifest(DIRECTORY));
        try (FileHandle cut = disk.open(file)) {
            cut.truncate(before.length / 2);
        }
        reopen();
        repairAll(random, "cut");
        assertArrayEquals(before, disk.content(file));
        reopen();
        assertEquals(List.of(), log.corruption());
        assertReadsAll();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void repair_takes_effect_in_one_step(boolean isActive) throws IOException {
        while (log.terms().getLast().index() < log.end().lastIndex()) {
            append(1);
        }
        append(1);
        locate();
        List<EntryId> terms = log.terms();
        loseTerms(isActive ? activeFile() : closedFile(2));
        Set<String> seen = new LinkedHashSet<>();
        Runnable observer = () -> seen.add((log.corruption().isEmpty() ? "intact" : "corrupt")
                + (log.terms().equals(terms) ? " with terms" : " without terms"));
        disk.fail("never", 1, _ -> {
            observer.run();
            return false;
        });
        repairKnown(random);
        observer.run();
        assertEquals(List.of("corrupt without terms", "intact with terms"), List.copyOf(seen));
    }

    @Test
    void repair_has_its_terms_although_the_index_file_cannot_be_written() throws IOException {
        List<EntryId> terms = log.terms();
        loseTerms(closedFile(2));
        disk.fail("No space left on device", 1, attempt -> attempt.operation() == DiskOperation.CREATE);
        assertThrows(IOException.class, () -> repairKnown(random));
        assertEquals(List.of(), log.corruption());
        assertEquals(terms, log.terms());
        assertReadsAll();
    }

    @Test
    void reader_that_overlaps_a_repair_leaves_no_outdated_index_file() throws IOException {
        Path file = closedFile(2);
        byte[] index = disk.content(indexOf(file));
        long firstIndex = loseTerms(file);
        repairAtNextUseOf(indexOf(file));
        assertTrue(isReadable(firstIndex));
        log.force();
        assertArrayEquals(index, disk.content(indexOf(file)));
    }

    @Test
    void index_that_a_late_reader_caches_is_not_used_for_the_repaired_segment() {
        SegmentDirectory directory = new SegmentDirectory(new SegmentPool(disk, SETTINGS), DIRECTORY);
        SegmentSummary summary = new SegmentStats(new SegmentHeader(GROUP, LogPrefix.EMPTY), 1).summary();
        ClosedSegment corrupt = new ClosedSegment(closedFile(0), summary, null);
        ClosedSegment repaired = new ClosedSegment(closedFile(0), summary, null);
        directory.cacheIndex(repaired, new SparseIndex());
        assertNotNull(directory.cachedIndex(repaired));
        directory.cacheIndex(corrupt, new SparseIndex());
        assertNull(directory.cachedIndex(repaired));
    }

    /** Repairs the log inside another call, as a second thread would. */
    private void repairAtNextUseOf(Path file) {
        boolean[] hasRepaired = {false};
        disk.fail("never", 1, attempt -> {
            if (attempt.path().equals(file) && !hasRepaired[0]) {
                hasRepaired[0] = true;
                assertDoesNotThrow(() -> repairKnown(random));
            }
            return false;
        });
    }

    /** Reopens the log with none of this file's entries readable, and returns the index of the first. */
    private long loseTerms(Path file) throws IOException {
        Location first = locations.values().stream()
                .filter(location -> location.file().equals(file))
                .findFirst()
                .orElseThrow();
        disk.corrupt(file, first.position(), new byte[disk.content(file).length - (int) first.position()]);
        disk.loseEnd(indexOf(file), 0);
        disk.delete(SegmentNames.manifest(DIRECTORY));
        reopen();
        return first.entry().index();
    }

    private void assertNoTermIsGuessed(String context) {
        List<EntryId> starts = log.terms();
        for (Entry entry : entries) {
            int term = starts.stream()
                    .filter(start -> start.index() <= entry.index())
                    .reduce((_, later) -> later)
                    .orElseThrow()
                    .term();
            assertTrue(term == entry.term() || term == EntryId.UNKNOWN_TERM, () -> context + ": " + entry);
        }
    }

    @Test
    void header_is_restored_from_manifest() throws IOException {
        // Known corruption makes recovery check every file instead of trusting the manifest.
        Location known = locations.values().stream()
                .filter(location -> location.file().equals(closedFile(1)))
                .skip(1)
                .findFirst()
                .orElseThrow();
        disk.delete(indexOf(known.file()));
        disk.delete(SegmentNames.manifest(DIRECTORY));
        disk.flipBit(known.file(), known.position() + 5, 1);
        reopen();
        log.force();
        Path file = closedFile(3);
        byte[] before = disk.content(file);
        disk.delete(indexOf(file));
        disk.flipBit(file, 20, 1);
        int segments = log.extents().size();
        reopen();
        assertEquals(segments, log.extents().size());
        repairAll(random, "header");
        assertArrayEquals(before, disk.content(file));
    }

    @Test
    void retiring_a_segment_clears_its_corruption() throws IOException {
        disk.delete(closedFile(0));
        reopen();
        assertFalse(log.corruption().isEmpty());
        SegmentExtent second = log.extents().get(1);
        assertTrue(log.retire(second.baseOffset(), Long.MAX_VALUE, checkpoint.segmentNumber()));
        assertEquals(List.of(), log.corruption());
    }

    @Test
    void recovery_deletes_orphaned_index() throws IOException {
        Path index = indexOf(closedFile(0));
        byte[] left = disk.content(index);
        log.retire(log.extents().get(1).baseOffset(), Long.MAX_VALUE, checkpoint.segmentNumber());
        log.force();
        assertFalse(disk.exists(index));
        try (FileHandle file = disk.create(index)) {
            file.write(ByteBuffer.wrap(left), 0);
        }
        reopen();
        assertFalse(disk.exists(index));
    }

    private static boolean isLog(Path file) {
        return file.toString().endsWith(SegmentNames.LOG_SUFFIX);
    }

    private static Path indexOf(Path log) {
        return SegmentNames.index(
                DIRECTORY, SegmentNames.number(log.getFileName().toString(), SegmentNames.LOG_SUFFIX));
    }

    /** Repairs a few entries at a time, as a peer would, until a full scrub finds nothing. */
    private void repairAll(SplittableRandom chaos, String context) throws IOException {
        int passes = 0;
        do {
            assertTrue(passes++ < MAX_PASSES, () -> context + " is never repaired: " + log.corruption());
            repairKnown(chaos);
            log.restartScrub();
            while (log.scrub(1 << 20) > 0) {
                repairKnown(chaos);
            }
        } while (!log.corruption().isEmpty());
    }

    private void repairKnown(SplittableRandom chaos) throws IOException {
        for (CorruptRange range = withEntries(); range != null; range = withEntries()) {
            long count = 1 + chaos.nextLong(range.lastIndex() - range.firstIndex() + 1);
            log.repair(entries.subList((int) range.firstIndex() - 1, (int) (range.firstIndex() - 1 + count)));
        }
    }

    private @Nullable CorruptRange withEntries() {
        return log.corruption().stream()
                .filter(range -> range.lastIndex() >= range.firstIndex())
                .findFirst()
                .orElse(null);
    }
}
