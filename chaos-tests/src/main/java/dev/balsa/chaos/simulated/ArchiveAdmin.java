package dev.balsa.chaos.simulated;

import dev.balsa.chaos.coverage.Allowance;
import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.chaos.coverage.Invariant;
import dev.balsa.chaos.workload.BackupLoad;
import dev.balsa.chaos.workload.ClientProcess;
import dev.balsa.chaos.workload.ScriptedClient;
import dev.balsa.proto.v1.AlterTopicRequest;
import dev.balsa.proto.v1.BackupServiceGrpc;
import dev.balsa.proto.v1.CreateBackupRequest;
import dev.balsa.proto.v1.DeleteRecordsRequest;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.ListOffsetsRequest;
import dev.balsa.proto.v1.PartitionServiceGrpc;
import dev.balsa.proto.v1.TopicServiceGrpc;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Deletes records of a tiered topic, looks them up by time, and switches its tiering off and on, sometimes with a
 * backup in between.
 */
final class ArchiveAdmin extends ScriptedClient {
    private static final Map<String, String> OFF =
            Map.of("remote.storage.enable", "false", "remote.log.delete.on.disable", "true");

    private final SimulatedCluster cluster;
    private final @Nullable BackupLoad backups;
    private final RetentionOracle oracle;
    private final Map<String, String> configs;
    private final Coverage coverage;
    private final dev.balsa.proto.v1.TopicPartition target;
    private long logStart;
    private boolean isFinishing;
    private boolean isFinished;

    ArchiveAdmin(
            ClientProcess process, SimulatedCluster cluster, RetentionOracle oracle, @Nullable BackupLoad backups) {
        super(process, cluster.main());
        this.cluster = cluster;
        this.backups = backups;
        this.oracle = oracle;
        this.configs = cluster.topicConfigs();
        this.coverage = context.coverage();
        this.target = dev.balsa.proto.v1.TopicPartition.newBuilder()
                .setTopic(oracle.topic())
                .build();
        if (context.rollbacks().hasBegun()) {
            // Its predecessor may have left tiering off.
            oracle.onDiscardInterrupted();
            switchOn(this::next);
        } else {
            next();
        }
    }

    /** Stops once tiering is on. */
    void finish() {
        isFinishing = true;
    }

    boolean isFinished() {
        return isFinished;
    }

    private void next() {
        pause(random.between(1, 2_000), () -> {
            int choice = random.between(0, 9);
            if (isFinishing) {
                isFinished = true;
                rest();
            } else if (choice < 2) {
                trim(random.between(0, oracle.endOffset()));
            } else if (choice == 2) {
                switchOff(Map.of("remote.log.copy.disable", "true", "local.retention.ms", "-2"));
            } else if (choice == 3 && random.chance(0.5)) {
                discard(this::endDiscard);
            } else if (choice >= 7 && backups != null) {
                // Some records then are both local and remote.
                alter(
                        Map.of("local.retention.ms", "-2"),
                        () -> pause(random.between(1_000, 3_000), () -> discard(() -> backUp(backups))));
            } else {
                lookUp();
            }
        });
    }

    private void trim(long offset) {
        oracle.onDeletionInvoked(offset);
        ask(
                PartitionServiceGrpc.getDeleteRecordsMethod(),
                DeleteRecordsRequest.newBuilder()
                        .setTarget(target)
                        .setBeforeOffset(offset)
                        .build(),
                response -> {
                    logStart = Math.max(logStart, response.getLogStartOffset());
                    coverage.count(Coverage.Event.LOGS_TRIMMED);
                    next();
                });
    }

    /** Every record is later than the time, so the lookup must find the first that is not deleted. */
    private void lookUp() {
        long endOffset = oracle.endOffset();
        ListOffsetsRequest.Builder request = ListOffsetsRequest.newBuilder();
        request.addPartitionsBuilder().setTarget(target).setTimestampMs(1);
        ask(FetchServiceGrpc.getListOffsetsMethod(), request.build(), response -> {
            if (response.getOffsets(0).hasOffset()) {
                long found = response.getOffsets(0).getOffset();
                if (found >= 0
                        && found < logStart
                        && !coverage.allows(
                                Allowance.RETURNED_RECORDS, context.rollbacks().isActive())) {
                    throw Invariant.RETENTION.violation("A lookup by time found the deleted offset " + found);
                }
                oracle.onRead(0, found < 0 ? endOffset : found, Map.of());
                next();
            }
        });
    }

    private void discard(Runnable then) {
        oracle.setDiscardingTieredRecords(true);
        oracle.setDiscardPending(true);
        alter(OFF, then);
    }

    private void backUp(BackupLoad load) {
        ask(
                BackupServiceGrpc.getCreateBackupMethod(),
                CreateBackupRequest.getDefaultInstance(),
                response -> {
                    load.requestRestore(response.getJob().getBackupId(), oracle.topic());
                    endDiscard();
                },
                _ -> endDiscard());
    }

    private void endDiscard() {
        watchDiscard(process.nowMs() + random.between(1, 3_000));
    }

    private void watchDiscard(long untilMs) {
        boolean hasDiscarded = cluster.machines().stream()
                        .allMatch(machine -> !machine.partitions().isEmpty())
                && SegmentObject.listedBy(cluster.machines()).stream()
                        .noneMatch(segment -> segment.partition().topic().equals(oracle.topic()));
        oracle.setDiscardPending(!hasDiscarded);
        if (process.nowMs() < untilMs) {
            pause(100, () -> watchDiscard(untilMs));
            return;
        }
        if (!hasDiscarded) {
            oracle.onDiscardInterrupted();
        }
        switchOn(this::next);
    }

    private void switchOff(Map<String, String> off) {
        alter(off, () -> pause(random.between(1, 3_000), () -> switchOn(this::next)));
    }

    private void switchOn(Runnable then) {
        Map<String, String> on = new TreeMap<>(configs);
        on.putAll(Map.of("remote.log.copy.disable", "false", "remote.log.delete.on.disable", "false"));
        alter(on, () -> {
            // A rollback may lose this change and keep the earlier one.
            if (!context.rollbacks().isActive()) {
                oracle.setDiscardingTieredRecords(false);
            }
            then.run();
        });
    }

    private void alter(Map<String, String> changes, Runnable then) {
        ask(
                TopicServiceGrpc.getAlterTopicMethod(),
                AlterTopicRequest.newBuilder()
                        .setName(oracle.topic())
                        .putAllSetConfigs(new TreeMap<>(changes))
                        .build(),
                _ -> {
                    coverage.count(Coverage.Event.TIERING_SWITCHES);
                    then.run();
                });
    }
}
