package dev.balsa.log.journal;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Distinguishes a torn write from later corruption. Truncating at the first bad checksum would turn every flipped bit
 * into a silent loss of acknowledged entries (Alagappan et al., "Protocol-Aware Recovery", FAST 2018).
 *
 * <ul>
 *   <li>Frames up to the highest {@code durableLsn} in any surviving block were fsynced, so an unreadable one is
 *       corrupt.
 *   <li>The next frame may have been fsynced. A write replaces valid old blocks by valid new ones, so a stale block
 *       proves that the write was torn and never acknowledged. If all its bad blocks are invalid instead, it is
 *       corrupt.
 *   <li>A frame without any block was never written or has entirely reverted to older content; the two are
 *       indistinguishable and count as never written. An invalid block where the next frame would start is corruption,
 *       even after a torn frame: it may have proved that frame durable.
 *   <li>Frames rewritten by recovery supersede the originals only once sealed; until then, complete ones are just extra
 *       copies.
 * </ul>
 */
final class JournalClassifier {
    private final List<FileScan> scans;
    private final BodyReader bodies;
    private final List<JournalCorruption> corruption = new ArrayList<>();
    private final TreeMap<Long, ScannedFrame> framesByLsn = new TreeMap<>();
    private final List<FileScan> effectiveScans = new ArrayList<>();
    private final Set<JournalFile> expendable = new HashSet<>();

    /** Reads the records of a complete frame. */
    @FunctionalInterface
    interface BodyReader {
        List<JournalRecord> records(ScannedFrame frame) throws IOException;

        /** The groups in the frame if that part of it can be read, else null. */
        default @Nullable List<Long> groups(ScannedFrame frame, boolean own) throws IOException {
            return null;
        }
    }

    private JournalClassifier(List<FileScan> scans, BodyReader bodies) {
        this.scans = scans.stream()
                .sorted(Comparator.comparingLong(scan -> scan.file().generation()))
                .toList();
        this.bodies = bodies;
    }

    static JournalScanResult classify(List<FileScan> scans, BodyReader bodies) throws IOException {
        return new JournalClassifier(scans, bodies).run();
    }

    private JournalScanResult run() throws IOException {
        collectFrames();
        long firstLsn = liveLsn();
        long provenLsn = highestProvenLsn();
        long lastComplete = framesByLsn.isEmpty() ? 0 : framesByLsn.lastKey();
        List<ScannedFrame> frames = new ArrayList<>();
        long endLsn = firstLsn;
        long lsn = firstLsn;
        for (; lsn <= Math.max(provenLsn, lastComplete); lsn++) {
            ScannedFrame frame = framesByLsn.get(lsn);
            if (frame != null && frame.isComplete()) {
                frames.add(frame);
                endLsn = lsn + 1;
            } else if (lsn <= provenLsn) {
                lsn = recordLoss(lsn, provenLsn, "a later frame proves that this was synced");
            } else {
                break;
            }
        }
        ScannedFrame last = framesByLsn.get(lsn);
        if (last == null) {
            checkFrameStart(lsn);
        } else if (last.isTorn()) {
            checkFrameStart(lsn + 1);
        } else {
            recordLoss(lsn, lsn, "the last frame was fully written but has corrupt blocks");
        }
        long proven = Math.min(provenLsn, endLsn - 1);
        if (!corruption.isEmpty()) {
            return new JournalScanResult.Corrupt(frames, endLsn, proven, expendable, List.copyOf(corruption));
        }
        return last == null
                ? new JournalScanResult.Intact(frames, endLsn, proven, expendable)
                : new JournalScanResult.Torn(frames, endLsn, proven, expendable, last);
    }

    /** Fills {@link #framesByLsn}; the frames of a sealed recovery replace the originals in earlier files. */
    private void collectFrames() {
        for (int i = 0; i < scans.size(); i++) {
            FileScan scan = scans.get(i);
            boolean fromRecovery = scan.frames().stream().anyMatch(ScannedFrame::isFromRecovery);
            if (fromRecovery) {
                if (!isSealed(i)) {
                    expendable.add(scan.file());
                    checkUnsealed(scan);
                    addCopies(scan);
                    continue;
                }
                ScannedFrame first = scan.frames().getFirst();
                if (first.firstBlock() != 0) {
                    corruption.add(new JournalCorruption(
                            scan.file().toString(),
                            0,
                            first.lsn(),
                            first.lsn(),
                            null,
                            "the first frame written by a recovery is missing"));
                }
                framesByLsn.tailMap(first.lsn(), true).clear();
                if (scan.frames().stream().allMatch(ScannedFrame::isSeal)) {
                    expendable.add(scan.file());
                }
            }
            effectiveScans.add(scan);
            for (ScannedFrame frame : scan.frames()) {
                framesByLsn.merge(frame.lsn(), frame, (one, other) -> one.isComplete() ? one : other);
            }
        }
    }

    /** A seal is written after all earlier frames are synced, and ordinary frames only after a synced seal. */
    private boolean isSealed(int at) {
        FileScan recovery = scans.get(at);
        for (ScannedFrame frame : recovery.frames()) {
            if (!frame.isFromRecovery() || (frame.isSeal() && frame.isComplete())) {
                return true;
            }
        }
        for (FileScan later : scans.subList(at + 1, scans.size())) {
            if (later.frames().stream().anyMatch(ScannedFrame::isFromRecovery)) {
                return false;
            }
            if (!later.isUnused()) {
                return true;
            }
        }
        return false;
    }

    /**
     * An unsealed recovery may be ignored only if it was interrupted, not if its seal was corrupted later. An
     * interruption leaves only intact and stale blocks.
     */
    private void checkUnsealed(FileScan scan) {
        for (int block = 0; block < scan.blockCount(); block++) {
            if (scan.kind(block) == FileScan.CORRUPT) {
                ScannedFrame last = scan.frames().getLast();
                corruption.add(new JournalCorruption(
                        scan.file().toString(),
                        (long) block * JournalBlock.BYTES,
                        last.lsn(),
                        last.lsn() + 1,
                        null,
                        "an unsealed recovery file has a corrupt block, which may have been its seal"));
                return;
            }
        }
    }

    /** An interrupted recovery may hold the only copy of a frame whose original was never synced. */
    private void addCopies(FileScan scan) {
        for (ScannedFrame frame : scan.frames()) {
            if (frame.isComplete()) {
                framesByLsn.merge(frame.lsn(), frame, (one, other) -> one.isComplete() ? one : other);
            }
        }
    }

    private long liveLsn() throws IOException {
        long liveLsn = 1;
        for (ScannedFrame frame : framesByLsn.values()) {
            if (frame.isCatalog() && frame.isComplete()) {
                for (JournalRecord record : bodies.records(frame)) {
                    if (record instanceof JournalRecord.Checkpoint checkpoint) {
                        liveLsn = Math.max(liveLsn, checkpoint.liveLsn());
                    }
                }
            }
        }
        return liveLsn;
    }

    /** Every block repeats {@code durableLsn}, so one block of a torn frame is sufficient proof. */
    private long highestProvenLsn() {
        return framesByLsn.values().stream()
                .mapToLong(frame -> frame.header().durableLsn())
                .max()
                .orElse(0);
    }

    /** Reports a corrupt block at any position where this frame could have started. */
    private void checkFrameStart(long lsn) {
        var before = framesByLsn.lowerEntry(lsn);
        long generation = before == null ? 0 : before.getValue().file().generation();
        int end = before == null ? 0 : before.getValue().endBlock();
        for (FileScan scan : effectiveScans) {
            int startBlock = scan.file().generation() == generation ? end : 0;
            if (scan.file().generation() >= generation
                    && startBlock < scan.blockCount()
                    && scan.kind(startBlock) == FileScan.CORRUPT) {
                corruption.add(new JournalCorruption(
                        scan.file().toString(),
                        (long) startBlock * JournalBlock.BYTES,
                        lsn,
                        lsn,
                        null,
                        "the block where the next frame would start is corrupt, so a frame may be lost"));
            }
        }
    }

    /** Records the run of unreadable frames that starts at {@code lsn}; returns its last LSN. */
    private long recordLoss(long lsn, long upTo, String cause) throws IOException {
        long last = lsn;
        while (last < upTo && !isComplete(last + 1)) {
            last++;
        }
        ScannedFrame seen = framesByLsn.get(lsn);
        var before = framesByLsn.lowerEntry(lsn);
        ScannedFrame near = seen != null ? seen : before == null ? null : before.getValue();
        String file = near == null ? "the first file" : near.file().toString();
        long block = near == null ? 0 : seen != null ? near.firstBlock() : near.endBlock();
        corruption.add(new JournalCorruption(
                file, block * JournalBlock.BYTES, lsn, last, lsn == last ? groupsOf(lsn) : null, cause));
        return last;
    }

    private @Nullable List<Long> groupsOf(long lsn) throws IOException {
        ScannedFrame lost = framesByLsn.get(lsn);
        List<Long> own = lost == null ? null : bodies.groups(lost, true);
        if (own != null) {
            return own;
        }
        ScannedFrame next = framesByLsn.get(lsn + 1);
        return next != null && next.isComplete() ? bodies.groups(next, false) : null;
    }

    private boolean isComplete(long lsn) {
        ScannedFrame frame = framesByLsn.get(lsn);
        return frame != null && frame.isComplete();
    }
}
