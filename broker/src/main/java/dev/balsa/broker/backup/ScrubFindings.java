package dev.balsa.broker.backup;

import dev.balsa.broker.cluster.health.Problem;
import dev.balsa.broker.metadata.BackupState;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.proto.internal.v1.ObjectCorruption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Describes what the scrub of the object store has found, with the remedies. */
record ScrubFindings(BackupState state) {
    private static final int MAX_NAMES = 3;

    /** Returns one message for each partition that has lost records. */
    List<String> lostRecords() {
        Map<String, List<ObjectCorruption>> byPartition = new TreeMap<>();
        for (ObjectCorruption finding : state.scrub().getFindingsList()) {
            if (finding.getOnlyCopy()) {
                byPartition
                        .computeIfAbsent(partition(finding), _ -> new ArrayList<>())
                        .add(finding);
            }
        }
        List<String> messages = new ArrayList<>();
        byPartition.values().forEach(lost -> messages.add(lostRecords(lost)));
        if (state.scrub().getOverflow().getOnlyCopy()) {
            messages.add("more tiered records were lost than health can list; it names the others once these are"
                    + " repaired or deleted, and a scrub has ended");
        }
        return messages;
    }

    private String lostRecords(List<ObjectCorruption> lost) {
        ObjectCorruption first = lost.getFirst();
        long endOffset =
                lost.stream().mapToLong(ObjectCorruption::getEndOffset).max().orElseThrow();
        List<String> backups = backups(lost);
        return partition(first) + " has lost the offsets "
                + abbreviate(
                        joinAdjacent(lost).stream().map(ScrubFindings::offsets).toList())
                + (backups.isEmpty() ? "" : ", and so have the backups " + abbreviate(backups)) + ": "
                + first.getProblem()
                + "; put the objects back from a copy or the former location of the store, or else give up all records before them with `balsa topic delete-records "
                + first.getTopic() + " --partition " + first.getPartition() + " --before " + endOffset + "`";
    }

    private static List<ObjectCorruption> joinAdjacent(List<ObjectCorruption> lost) {
        List<ObjectCorruption> joined = new ArrayList<>();
        lost.stream()
                .sorted(Comparator.comparingLong(ObjectCorruption::getStartOffset))
                .forEach(next -> {
                    if (joined.isEmpty() || joined.getLast().getEndOffset() < next.getStartOffset()) {
                        joined.add(next);
                    } else if (joined.getLast().getEndOffset() < next.getEndOffset()) {
                        joined.add(joined.removeLast().toBuilder()
                                .setEndOffset(next.getEndOffset())
                                .build());
                    }
                });
        return joined;
    }

    /** Describes the backups that cannot be restored in full. */
    Optional<String> corruptBackups() {
        List<ObjectCorruption> all = Stream.concat(
                        state.scrub().getFindingsList().stream(),
                        Stream.of(state.scrub().getOverflow()))
                .filter(finding -> !backups(List.of(finding)).isEmpty())
                .toList();
        if (all.isEmpty()) {
            return Optional.empty();
        }
        List<String> losses = all.stream()
                .map(finding -> finding.getTopic().isEmpty()
                        ? finding.getProblem()
                        : "offsets " + offsets(finding) + " of " + partition(finding) + ", as " + finding.getProblem())
                .toList();
        return Optional.of(
                "the backups " + abbreviate(backups(all)) + " cannot be restored in full: "
                        + abbreviate(losses)
                        + "; put the objects back, or run `balsa backup create` and then delete these backups. `balsa backup describe` lists what each one lacks");
    }

    /** Describes the corruption that has cost no records and no backup so far. */
    Optional<String> unrepaired() {
        return state.scrub().getFindingsList().stream()
                .filter(finding -> !finding.getOnlyCopy() && finding.getLastSequence() == 0)
                .findFirst()
                .map(finding -> finding.getProblem() + ". Its content survives, but it has not been uploaded again yet;"
                        + " check that the object store accepts writes");
    }

    /** A store that has lost objects may lose the next ones, which may have no copy. */
    Optional<String> repaired() {
        return state.scrub().getRepaired() == 0
                ? Optional.empty()
                : Optional.of("the object store had lost " + state.scrub().getRepaired()
                        + " objects of topics or backups, which were uploaded again from intact copies (the last: "
                        + state.scrub().getRepairedProblem()
                        + "); find the cause. This warning ends after a day, or with a clean `balsa backup scrub`");
    }

    private List<String> backups(List<ObjectCorruption> findings) {
        return state.backups().stream()
                .filter(manifest -> findings.stream().anyMatch(one -> BackupState.affects(one, manifest)))
                .map(manifest -> manifest.getBackup().getBackupId())
                .toList();
    }

    private static String partition(ObjectCorruption finding) {
        return new PartitionId(finding.getTopic(), finding.getPartition()).toString();
    }

    private static String offsets(ObjectCorruption finding) {
        return finding.getStartOffset() + " to " + Math.max(finding.getStartOffset(), finding.getEndOffset() - 1);
    }

    private static String abbreviate(List<String> names) {
        return Problem.abbreviate(names, MAX_NAMES);
    }
}
