package dev.balsa.broker.backup;

import dev.balsa.broker.objectstore.ObjectKeys;
import dev.balsa.log.io.ObjectStore;
import dev.balsa.proto.internal.v1.BackupManifest;
import dev.balsa.proto.internal.v1.ObjectDamage;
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
    static final int MAX_DAMAGE = 64;
    private static final int MAX_SUSPECTS = 256;

    private ScrubChanges() {}

    /** @param rejected receives the keys that there is no room for */
    static ScrubState.Builder addSuspects(ScrubState.Builder scrub, List<String> keys, List<String> rejected) {
        Set<String> known = new HashSet<>(scrub.getSuspectsList());
        scrub.getDamageList().forEach(damage -> known.add(damage.getKey()));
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
                        scrub.getDamageList().stream().map(ObjectDamage::getKey))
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
        Map<String, ObjectDamage> found = new LinkedHashMap<>();
        check.findings().forEach(damage -> found.put(damage.getKey(), damage));
        Predicate<String> wasSkipped = key -> check.unlisted().containsKey(ObjectKeys.partitionOf(key));
        before.getDamageList().stream()
                .filter(damage -> wasSkipped.test(damage.getKey()))
                .forEach(damage -> found.putIfAbsent(damage.getKey(), damage));
        List<ObjectDamage> sorted = (found.size() > MAX_DAMAGE ? joinMissing(found.values()) : found.values())
                .stream()
                        .sorted(Comparator.comparing(ObjectDamage::getOnlyCopy)
                                .thenComparingLong(ObjectDamage::getLastSequence)
                                .reversed()
                                .thenComparing(ObjectDamage::getKey))
                        .toList();
        ObjectDamage.Builder overflow = check.overflow().toBuilder();
        sorted.stream().skip(MAX_DAMAGE).forEach(damage -> merge(overflow, damage));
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
        scrub.clearDamage()
                .addAllDamage(sorted.subList(0, Math.min(sorted.size(), MAX_DAMAGE)))
                .clearSuspects()
                .addAllSuspects(suspects);
        return check.addRepairs(overflow.getProblem().isEmpty() ? scrub.clearOverflow() : scrub.setOverflow(overflow));
    }

    /**
     * Joins the missing objects of adjacent offsets under the first one's key. That has the whole partition checked,
     * which finds the others again without a download.
     */
    private static List<ObjectDamage> joinMissing(Collection<ObjectDamage> findings) {
        List<ObjectDamage> byOffset = findings.stream()
                .sorted(Comparator.<ObjectDamage, String>comparing(damage -> ObjectKeys.partitionOf(damage.getKey()))
                        .thenComparing(ObjectDamage::getOnlyCopy)
                        .thenComparingLong(ObjectDamage::getStartOffset))
                .toList();
        List<ObjectDamage> joined = new ArrayList<>();
        for (ObjectDamage next : byOffset) {
            if (!joined.isEmpty() && continues(joined.getLast(), next)) {
                ObjectDamage run = joined.removeLast();
                ObjectDamage.Builder longer = run.toBuilder();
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

    private static boolean continues(ObjectDamage run, ObjectDamage next) {
        return !run.getTopic().isEmpty()
                && ObjectKeys.partitionOf(run.getKey()).equals(ObjectKeys.partitionOf(next.getKey()))
                && !run.getNeedsReading()
                && !next.getNeedsReading()
                && run.getOnlyCopy() == next.getOnlyCopy()
                && (run.getOnlyCopy() || (run.getLastSequence() > 0) == (next.getLastSequence() > 0))
                && next.getStartOffset() <= run.getEndOffset();
    }

    /** Marks a backup as damaged until the next check has found the objects that it lacks. */
    static ScrubState.Builder addDamagedBackup(ScrubState.Builder scrub, BackupManifest manifest) {
        merge(
                scrub.getOverflowBuilder(),
                ObjectDamage.newBuilder()
                        .setFirstSequence(manifest.getSequence())
                        .setLastSequence(manifest.getSequence())
                        .build());
        return scrub;
    }

    /** The sum affects every backup between the oldest and the newest one that a part affects. */
    static void merge(ObjectDamage.Builder sum, ObjectDamage part) {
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
