package dev.balsa.log.mutant;

import dev.balsa.log.HistoryProbe;
import dev.balsa.log.InterruptedDropProbe;
import dev.balsa.log.JournalsProbe;
import dev.balsa.log.LogResetProbe;
import dev.balsa.log.journal.ClassifierProbe;
import dev.balsa.mutation.MutantCompiler.Edit;
import java.util.List;

/** The catalogue of mutants: the most likely and most harmful log store bugs. */
final class Mutants {
    private static final String LOG = "dev/balsa/log/";
    private static final String JOURNAL = "dev/balsa/log/journal/";

    static final List<Mutant> ALL = List.of(
            new Mutant(
                    "force-skipped",
                    JOURNAL + "Journal.java",
                    HistoryProbe.class,
                    List.of(new Edit("writer.end();\n        writer.force();", "writer.end();"))),
            new Mutant(
                    "acknowledged-before-force",
                    LOG + "write/GroupCommit.java",
                    HistoryProbe.class,
                    List.of(
                            new Edit(
                                    "long lsn = journal.append(plan.groups(), plan.records(), plan.bytes());",
                                    "long lsn = journal.nextLsn();"),
                            new Edit(
                                    "        if (!controlInPlan.isEmpty()",
                                    "        journal.append(plan.groups(), plan.records(), plan.bytes());\n"
                                            + "        if (!controlInPlan.isEmpty()"))),
            new Mutant(
                    "direct-write-without-fsync",
                    LOG + "write/DirectWriteSyncer.java",
                    HistoryProbe.class,
                    List.of(new Edit("force(appends.stream().map(Append::writer).toList());", ""))),
            new Mutant(
                    "direct-write-to-uncheckpointed-segment",
                    LOG + "write/DirectSegmentWrites.java",
                    HistoryProbe.class,
                    List.of(new Edit("direct.segmentNumber() == checkpointedSegment", "direct.segmentNumber() >= 0"))),
            new Mutant(
                    "direct-entries-overwritten-before-replay",
                    LOG + "segment/ActiveSegment.java",
                    HistoryProbe.class,
                    List.of(new Edit("directory.keepsDirectEntries || ", ""))),
            new Mutant(
                    "direct-entries-truncated-by-unsynced-frame",
                    LOG + "segment/ActiveSegment.java",
                    HistoryProbe.class,
                    List.of(new Edit(" && !directory.keepsDirectEntries", ""))),
            new Mutant(
                    "direct-io-without-fsync",
                    LOG + "write/DirectWriteSyncer.java",
                    HistoryProbe.class,
                    List.of(new Edit("append.writer().force();", ""))),
            new Mutant(
                    "direct-io-pads-over-later-entries",
                    LOG + "segment/SegmentOutput.java",
                    HistoryProbe.class,
                    List.of(new Edit("bufferAt + to >= writtenEnd", "true"))),
            new Mutant(
                    "direct-io-zeroes-earlier-entries",
                    LOG + "segment/SegmentOutput.java",
                    HistoryProbe.class,
                    List.of(new Edit("if (blockAt >= writtenEnd)", "if (position >= writtenEnd)"))),
            new Mutant(
                    "direct-io-repeats-a-stale-block",
                    LOG + "segment/SegmentOutput.java",
                    HistoryProbe.class,
                    List.of(new Edit("if (end > lastBlockAt())", "if (end < 0)"))),
            new Mutant(
                    "direct-io-repeats-another-block",
                    LOG + "segment/SegmentOutput.java",
                    HistoryProbe.class,
                    List.of(new Edit(" && blockAt == lastBlockAt()", ""))),
            new Mutant(
                    "direct-io-ignores-leftovers",
                    LOG + "segment/ActiveSegment.java",
                    HistoryProbe.class,
                    List.of(new Edit("Math.max(stats.position(), leftoverBytes)", "stats.position()"))),
            new Mutant(
                    "direct-io-skips-the-partial-last-block",
                    LOG + "segment/SegmentOutput.java",
                    HistoryProbe.class,
                    List.of(new Edit("if (blocksTo < to)", "if (blocksTo < 0)"))),
            new Mutant(
                    "copy-acknowledged-before-its-checkpoint",
                    LOG + "write/SegmentCopier.java",
                    HistoryProbe.class,
                    List.of(new Edit("group.checkpointed().lastIndex()", "group.storedIndex()"))),
            new Mutant(
                    "copy-overtakes-earlier-writes",
                    LOG + "write/SegmentCopier.java",
                    HistoryProbe.class,
                    List.of(new Edit("group.durableWrites() == precedingWrites", "true"))),
            new Mutant(
                    "cancelled-copy-stored-twice",
                    LOG + "replica/EntryTail.java",
                    HistoryProbe.class,
                    List.of(new Edit("storedIndex = index;", ""))),
            new Mutant(
                    "file-reused-before-the-segment-sync",
                    LOG + "checkpoint/Checkpointer.java",
                    HistoryProbe.class,
                    List.of(new Edit("segmentWriter.force(group);", ""))),
            new Mutant(
                    "late-checkpoint-without-sync",
                    LOG + "checkpoint/Checkpointer.java",
                    HistoryProbe.class,
                    List.of(
                            new Edit("forceInParallel(groups);", ""),
                            new Edit(
                                    "segmentWriter.force(group);",
                                    "if (!isForced) {\n            segmentWriter.force(group);\n        }"))),
            new Mutant(
                    "checkpoint-before-the-directory-is-durable",
                    LOG + "replica/ReplicaRegistry.java",
                    HistoryProbe.class,
                    List.of(new Edit("areNamesDurable = false;", ""))),
            new Mutant(
                    "generation-outside-the-checksum",
                    JOURNAL + "JournalBlock.java",
                    ClassifierProbe.class,
                    List.of(new Edit(
                            "buffer.limit(at + BYTES).position(at + COVERED_AT);",
                            "buffer.limit(at + BYTES).position(at + GENERATION_AT + 8);"))),
            new Mutant(
                    "replayed-frames-not-forced-again",
                    JOURNAL + "JournalRecovery.java",
                    HistoryProbe.class,
                    List.of(
                            new Edit(
                                    "        if (!unproven.isEmpty()) {\n            writer.force();\n        }\n", ""),
                            new Edit(
                                    "JournalBlock.SEAL, seal);\n        writer.force();",
                                    "JournalBlock.SEAL, seal);"))),
            new Mutant(
                    "log-cut-at-the-first-bad-checksum",
                    JOURNAL + "JournalClassifier.java",
                    ClassifierProbe.class,
                    List.of(
                            new Edit(
                                    "            } else if (lsn <= provenLsn) {\n"
                                            + "                lsn = recordLoss(lsn, provenLsn, \"a later frame proves that this was synced\");\n",
                                    ""),
                            new Edit("if (!corruption.isEmpty()) {", "if (lsn < 0) {"))),
            new Mutant(
                    "drop-deletes-the-group-of-another-journal",
                    LOG + "recovery/GroupDirectories.java",
                    JournalsProbe.class,
                    List.of(new Edit("dropped.removeAll(alive.keySet());", ""))),
            new Mutant(
                    "groups-of-other-journals-are-orphans",
                    LOG + "recovery/DirectoryRecovery.java",
                    JournalsProbe.class,
                    List.of(new Edit(
                            "new GroupDirectories(io, layout, journals)",
                            "new GroupDirectories(io, layout, journals.subList(0, 1))"))),
            new Mutant(
                    "drop-finished-before-its-journal-is-resumed",
                    LOG + "recovery/DirectoryRecovery.java",
                    InterruptedDropProbe.class,
                    List.of(new Edit(
                            "resumed.add(journal.resume(count - journal.number()));",
                            "resumed.add(journal.resume(count - journal.number()));\ndirectories.finishDrops();"))),
            new Mutant(
                    "smaller-setting-loses-journals",
                    LOG + "recovery/DirectoryRecovery.java",
                    JournalsProbe.class,
                    List.of(new Edit("Math.max(recorded, active)", "active"))),
            new Mutant(
                    "journals-counted-before-they-are-durable",
                    LOG + "recovery/DirectoryRecovery.java",
                    JournalsProbe.class,
                    List.of(
                            new Edit("JournalMarker.record(io, layout, recorded, count);", ""),
                            new Edit(
                                    "directories.moveOrphans(threads.apply(IO_PARALLELISM));",
                                    "directories.moveOrphans(threads.apply(IO_PARALLELISM));\n"
                                            + "JournalMarker.record(io, layout, recorded, count);"))),
            new Mutant(
                    "journals-counted-before-their-names-are-durable",
                    LOG + "directory/JournalMarker.java",
                    JournalsProbe.class,
                    List.of(new Edit(
                            "io.syncDirectory(layout.root());\n            if (recorded == 0)", "if (recorded == 0)"))),
            new Mutant(
                    "journal-count-not-synced",
                    LOG + "directory/JournalMarker.java",
                    JournalsProbe.class,
                    List.of(new Edit("unsynced.\n        io.syncDirectory(layout.root());", "unsynced."))),
            new Mutant(
                    "log-reset-before-its-record-is-durable",
                    LOG + "recovery/StoreRecovery.java",
                    LogResetProbe.class,
                    List.of(new Edit(
                            "SegmentedLog segments = null;",
                            "SegmentedLog segments = reset == null ? null : SegmentedLog.resetTo(pool, "
                                    + "descriptor.group(), directory, reset);"))),
            new Mutant(
                    "segments-deleted-before-a-newer-checkpoint",
                    LOG + "replica/SegmentState.java",
                    HistoryProbe.class,
                    List.of(new Edit(
                            "unpinned(startOffset), log.retainedFromIndex, bounds.segmentNumber()",
                            "log.segments.control().logStartOffset(), log.retainedFromIndex, Long.MAX_VALUE"))),
            new Mutant(
                    "term-lost-on-log-reset",
                    LOG + "write/PendingWrite.java",
                    HistoryProbe.class,
                    List.of(new Edit("log.journalState().hardState()", "HardState.INITIAL"))));

    private Mutants() {}
}
