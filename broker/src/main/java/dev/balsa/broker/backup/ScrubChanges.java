package dev.balsa.broker.backup;

import dev.balsa.broker.objectstore.ObjectKeys;
import dev.balsa.log.io.ObjectStore;
import dev.balsa.proto.internal.v1.BackupManifest;
import dev.balsa.proto.internal.v1.ObjectCorruption;
import dev.balsa.proto.internal.v1.ScrubState;
import dev.balsa.proto.internal.v1.ScrubStateOrBuilder;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Changes the state of the scrub, and keeps it small. */
final class ScrubChanges {
    static final int MAX_FINDINGS = 64;
    private static final int MAX_SUSPECTS = 256;

    private ScrubChanges() {}

    /** @param rejected receives the keys that there is no room for */
    static ScrubState.Builder addSuspects(ScrubState.Builder scrub, List<String> keys, List<String> rejected) {
        Set<String> known = new HashSet<>(scrub.getSuspectsList());
        scrub.getFindingsList().forEach(finding -> known.add(finding.getKey()));
        for (String key : keys) {
            if (ObjectStore.isKey(key) && known.add(key)) {
                if (scrub.getSuspectsCount() < MAX_SUSPECTS) {
                    scrub.addSuspects(key);
                } else {
                    rejected.add(key);
                }
            }
        }
        return scrub;
    }

    /** Returns the objects that a check has to download, whatever their size. */
    static Set<String> keys(ScrubStateOrBuilder scrub) {
        return Stream.concat(
                        scrub.getSuspectsList().stream(),
                        scrub.getFindingsList().stream().map(ObjectCorruption::getKey))
                // An index can be rebuilt only from an intact segment.
                .flatMap(key -> Stream.concat(
                        Stream.of(key), ObjectKeys.SegmentKey.parse(key).map(ObjectKeys.SegmentKey::logKey).stream()))
                .collect(Collectors.toSet());
    }

    /**
     * Replaces the findings with those of a check that has covered them all.
     *
     * @param before the state when the check began
     * @param isComplete whether it has covered all partitions
     */
    static ScrubState.Builder conclude(
            ScrubState.Builder scrub, ScrubState before, StoreCheck check, boolean isComplete) {
        Map<String, ObjectCorruption> found = new LinkedHashMap<>();
        check.findings().forEach(finding -> found.put(finding.getKey(), finding));
        Predicate<String> wasSkipped = key -> check.unlisted().containsKey(ObjectKeys.partitionOf(key));
        before.getFindingsList().stream()
                .filter(finding -> wasSkipped.test(finding.getKey()))
                .forEach(finding -> found.putIfAbsent(finding.getKey(), finding));
        List<ObjectCorruption> sorted = (found.size() > MAX_FINDINGS ? joinMissing(found.values()) : found.values())
                .stream()
                        .sorted(Comparator.comparing(ObjectCorruption::getOnlyCopy)
                                .thenComparingLong(ObjectCorruption::getLastSequence)
                                .reversed()
                                .thenComparing(ObjectCorruption::getKey))
                        .toList();
        ObjectCorruption.Builder overflow = check.overflow().toBuilder();
        sorted.stream().skip(MAX_FINDINGS).forEach(finding -> merge(overflow, finding));
        if (overflow.getNeedsReading()) {
            scrub.setOverflowPredatesRead(false);
        }
        boolean hasCoveredOverflow = isComplete
                && check.unlisted().isEmpty()
                && !scrub.getOverflow().getNeedsReading()
                && scrub.getOverflow().equals(before.getOverflow());
        if (scrub.hasOverflow() && !hasCoveredOverflow) {
            merge(overflow, scrub.getOverflow());
        }
        List<String> suspects = scrub.getSuspectsList().stream()
                .filter(key -> !before.getSuspectsList().contains(key) || wasSkipped.test(key))
                .toList();
        scrub.clearFindings()
                .addAllFindings(sorted.subList(0, Math.min(sorted.size(), MAX_FINDINGS)))
                .clearSuspects()
                .addAllSuspects(suspects);
        return check.addRepairs(overflow.getProblem().isEmpty() ? scrub.clearOverflow() : scrub.setOverflow(overflow));
    }

    /**
     * Joins the missing objects of adjacent offsets under the first one's key. That has the whole partition checked,
     * which finds the others again without a download.
     */
    private static List<ObjectCorruption> joinMissing(Collection<ObjectCorruption> findings) {
        List<ObjectCorruption> byOffset = findings.stream()
                .sorted(Comparator.<ObjectCorruption, String>comparing(
                                finding -> ObjectKeys.partitionOf(finding.getKey()))
                        .thenComparing(ObjectCorruption::getOnlyCopy)
                        .thenComparingLong(ObjectCorruption::getStartOffset))
                .toList();
        List<ObjectCorruption> joined = new ArrayList<>();
        for (ObjectCorruption next : byOffset) {
            if (!joined.isEmpty() && continues(joined.getLast(), next)) {
                ObjectCorruption run = joined.removeLast();
                ObjectCorruption.Builder longer = run.toBuilder();
                merge(longer, next);
                joined.add(longer.setProblem(run.getProblem())
                        .setEndOffset(Math.max(run.getEndOffset(), next.getEndOffset()))
                        .build());
            } else {
                joined.add(next);
            }
        }
        return joined;
    }

    private static boolean continues(ObjectCorruption run, ObjectCorruption next) {
        return !run.getTopic().isEmpty()
                && ObjectKeys.partitionOf(run.getKey()).equals(ObjectKeys.partitionOf(next.getKey()))
                && !run.getNeedsReading()
                && !next.getNeedsReading()
                && run.getOnlyCopy() == next.getOnlyCopy()
                && (run.getOnlyCopy() || (run.getLastSequence() > 0) == (next.getLastSequence() > 0))
                && next.getStartOffset() <= run.getEndOffset();
    }

    /** Marks a backup as corrupt until the next check has found the objects that it lacks. */
    static ScrubState.Builder addCorruptBackup(ScrubState.Builder scrub, BackupManifest manifest) {
        merge(
                scrub.getOverflowBuilder(),
                ObjectCorruption.newBuilder()
                        .setFirstSequence(manifest.getSequence())
                        .setLastSequence(manifest.getSequence())
                        .build());
        return scrub;
    }

    /** The sum affects every backup between the oldest and the newest one that a part affects. */
    static void merge(ObjectCorruption.Builder sum, ObjectCorruption part) {
        if (part.getLastSequence() > 0) {
            sum.setFirstSequence(
                            sum.getLastSequence() == 0
                                    ? part.getFirstSequence()
                                    : Math.min(sum.getFirstSequence(), part.getFirstSequence()))
                    .setLastSequence(Math.max(sum.getLastSequence(), part.getLastSequence()));
        }
        sum.setProblem("further objects are missing or corrupt")
                .setOnlyCopy(sum.getOnlyCopy() || part.getOnlyCopy())
                .setNeedsReading(sum.getNeedsReading() || part.getNeedsReading());
    }
}
