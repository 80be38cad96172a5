package dev.balsa.chaos.workload;

import dev.balsa.chaos.coverage.Allowance;
import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.v1.AlterConfigsRequest;
import dev.balsa.proto.v1.Backup;
import dev.balsa.proto.v1.BackupCondition;
import dev.balsa.proto.v1.BackupJob;
import dev.balsa.proto.v1.BackupJobKind;
import dev.balsa.proto.v1.BackupJobState;
import dev.balsa.proto.v1.BackupServiceGrpc;
import dev.balsa.proto.v1.ConfigResourceType;
import dev.balsa.proto.v1.ConfigServiceGrpc;
import dev.balsa.proto.v1.CreateBackupRequest;
import dev.balsa.proto.v1.DeleteBackupRequest;
import dev.balsa.proto.v1.DeleteTopicRequest;
import dev.balsa.proto.v1.GetBackupStatusRequest;
import dev.balsa.proto.v1.ListBackupsRequest;
import dev.balsa.proto.v1.ObjectProblem;
import dev.balsa.proto.v1.RestoreBackupRequest;
import dev.balsa.proto.v1.ScrubStoreRequest;
import dev.balsa.proto.v1.TopicServiceGrpc;
import dev.balsa.proto.v1.VerifyBackupRequest;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedSet;
import java.util.Set;
import java.util.function.Consumer;

/** Takes, schedules, cancels, verifies and deletes backups, and restores their topics under new names. */
public final class BackupOperator extends ScriptedClient {
    /** The number of scheduled backups that a schedule keeps. */
    public static final int KEEP = 2;

    private final BackupLoad load;
    private final SequencedSet<String> listed = new LinkedHashSet<>();

    private List<Backup> backups = List.of();
    private final Set<String> partial = new HashSet<>();
    private long lastStatusMs = Long.MIN_VALUE;
    private String runningId = "";
    private int requests;
    private boolean hasListingProblems;
    private boolean isFinishing;
    private boolean isLastRound;
    private boolean isDone;

    public BackupOperator(ClientProcess process, BackupLoad load) {
        super(process, load.context());
        this.load = load;
        next();
    }

    /** Ends with a round in which everything must succeed. Call once the faults are healed. */
    public void finish() {
        isFinishing = true;
    }

    public boolean isDone() {
        return isDone;
    }

    /** Returns the backups of the last listing that were never asked to be deleted. */
    public List<String> backupIds() {
        return backups.stream()
                .map(Backup::getBackupId)
                .filter(id -> !load.deleted.contains(id) && !load.hasReturned(id))
                .toList();
    }

    private void next() {
        pause(random.between(1, 1_500), () -> status(_ -> list(this::choose)));
    }

    private void choose() {
        int choice = random.between(0, 9);
        BackupLoad.Wanted wanted = load.wanted.peek();
        List<String> corrupt = corruptIds();
        if (wanted != null && !wanted.backupId().equals(runningId)) {
            load.wanted.remove();
            restore(wanted.backupId(), wanted.source(), this::next);
        } else if (isFinishing) {
            schedule(0, this::lastRound);
        } else if (!corrupt.isEmpty() && context.rollbacks().hasBegun()) {
            deleteReturned(corrupt.getFirst(), this::next);
        } else if (hasListingProblems && !listed.isEmpty()) {
            // The store is corrupting responses, which a verification would rarely meet by chance.
            verify(List.of(listed.getLast()), "", this::next);
        } else if (backups.isEmpty() || choice < 4) {
            create(this::next);
        } else if (choice < 7) {
            BackupLoad.Source source = random.chance(0.5) ? load.sources().getFirst() : random.pick(load.sources());
            restore(random.pick(backups).getBackupId(), source, this::next);
        } else if (choice == 7) {
            delete(random.pick(backups).getBackupId(), this::next);
        } else if (choice == 8) {
            verify(List.of(random.pick(backups).getBackupId()), "", this::next);
        } else {
            schedule(random.between(2_000, 6_000), this::next);
        }
    }

    private void lastRound() {
        isLastRound = true;
        if (context.rollbacks().hasBegun() || !corruptIds().isEmpty()) {
            scrub(this::deleteCorrupt);
        } else {
            backUpAndRestore();
        }
    }

    private List<String> corruptIds() {
        return backups.stream()
                .filter(backup -> backup.getCondition() == BackupCondition.BACKUP_CONDITION_CORRUPT)
                .map(Backup::getBackupId)
                .toList();
    }

    private void scrub(Runnable then) {
        ask(
                BackupServiceGrpc.getScrubStoreMethod(),
                ScrubStoreRequest.getDefaultInstance(),
                started -> ask(
                        BackupServiceGrpc.getGetBackupStatusMethod(),
                        GetBackupStatusRequest.getDefaultInstance(),
                        status -> {
                            notePartialBackups(status.getJobsList());
                            if (status.getScrub().getCompleted() >= started.getNumber()) {
                                then.run();
                            }
                        }));
    }

    private void notePartialBackups(List<BackupJob> jobs) {
        jobs.stream()
                .filter(job -> job.getKind() == BackupJobKind.BACKUP_JOB_KIND_BACKUP)
                .filter(job -> job.getState() == BackupJobState.BACKUP_JOB_STATE_PARTIAL)
                .forEach(job -> partial.add(job.getBackupId()));
    }

    /**
     * The store has all its objects again, so a backup may be corrupt only after a rollback, or if its job has
     * reported that it lacks records and a fault has corrupted objects.
     */
    private void deleteCorrupt() {
        list(() -> {
            List<String> corrupt = corruptIds();
            if (corrupt.isEmpty()) {
                backUpAndRestore();
            } else if (partial.contains(corrupt.getFirst())
                    && load.coverage.get(Coverage.Event.OBJECTS_CORRUPTED) > 0) {
                delete(corrupt.getFirst(), this::deleteCorrupt);
            } else if (context.rollbacks().hasBegun()) {
                deleteReturned(corrupt.getFirst(), this::deleteCorrupt);
            } else {
                load.report(corrupt.getFirst(), "listing", List.of("is corrupt without a fault"));
                delete(corrupt.getFirst(), this::deleteCorrupt);
            }
        });
    }

    /** A rollback can bring back a backup, or segments of one, whose objects have been deleted. */
    private void deleteReturned(String backupId, Runnable then) {
        load.coverage.count(Allowance.ROLLED_BACK_OPERATION);
        delete(backupId, then);
    }

    private void backUpAndRestore() {
        Runnable done = () -> {
            isDone = true;
            rest();
        };
        create(() -> list(() -> verify(backups.stream().map(Backup::getBackupId).toList(), "", () -> {
            if (backupIds().isEmpty()) {
                load.report("", "listing", List.of("there is no backup"));
                done.run();
            } else {
                restore(random.pick(backupIds()), load.sources().getFirst(), done);
            }
        })));
    }

    private void status(Consumer<List<BackupJob>> then) {
        long invokedMs = process.nowMs();
        ask(BackupServiceGrpc.getGetBackupStatusMethod(), GetBackupStatusRequest.getDefaultInstance(), response -> {
            response.getJobsList().stream()
                    .filter(job -> job.getKind() == BackupJobKind.BACKUP_JOB_KIND_BACKUP)
                    .forEach(job -> load.onBackupSeen(job.getBackupId(), lastStatusMs));
            lastStatusMs = invokedMs;
            notePartialBackups(response.getJobsList());
            runningId = response.getJobsList().stream()
                    .filter(job -> job.getKind() == BackupJobKind.BACKUP_JOB_KIND_BACKUP)
                    .filter(job -> job.getState() == BackupJobState.BACKUP_JOB_STATE_RUNNING)
                    .map(BackupJob::getBackupId)
                    .findFirst()
                    .orElse("");
            then.accept(response.getJobsList());
        });
    }

    private void list(Runnable then) {
        ask(BackupServiceGrpc.getListBackupsMethod(), ListBackupsRequest.getDefaultInstance(), response -> {
            backups = response.getBackupsList().stream()
                    .filter(backup -> !load.hasReturned(backup.getBackupId()))
                    .toList();
            hasListingProblems = response.getProblemsCount() > 0;
            for (Backup backup : backups) {
                listed.add(backup.getBackupId());
                if (load.onBackupListed(backup.getBackupId(), process.nowMs())) {
                    load.coverage.count(
                            backup.getScheduled() ? Coverage.Event.SCHEDULED_BACKUPS : Coverage.Event.BACKUPS);
                }
            }
            onProblems("", "listing", response.getProblemsList());
            then.run();
        });
    }

    /** Until the last round, the store may corrupt responses. */
    private void onProblems(String backupId, String subject, List<ObjectProblem> problems) {
        if (isLastRound) {
            load.report(
                    backupId,
                    subject,
                    problems.stream()
                            .map(each -> each.getKey() + ": " + each.getProblem())
                            .toList());
        }
    }

    private void schedule(long intervalMs, Runnable then) {
        var request = AlterConfigsRequest.newBuilder().setType(ConfigResourceType.CONFIG_RESOURCE_TYPE_BROKER);
        request.addChangesBuilder().setName("backup.interval.ms").setValue(Long.toString(intervalMs));
        request.addChangesBuilder().setName("backup.keep").setValue(intervalMs == 0 ? "100" : Integer.toString(KEEP));
        ask(ConfigServiceGrpc.getAlterConfigsMethod(), request.build(), _ -> then.run());
    }

    private String nextRequestId() {
        return process.number() + "-" + ++requests;
    }

    private void create(Runnable then) {
        CreateBackupRequest request = CreateBackupRequest.newBuilder()
                .setRequestId(nextRequestId())
                .setFull(random.chance(0.15))
                .build();
        long invokedMs = process.nowMs();
        load.startRace();
        ask(BackupServiceGrpc.getCreateBackupMethod(), request, response -> {
            BackupJob job = response.getJob();
            load.onBackupSeen(job.getBackupId(), invokedMs);
            load.startRace();
            if (!isLastRound && random.chance(0.1)) {
                pause(random.between(0, 200), () -> delete(job.getBackupId(), then));
            } else {
                await(job, _ -> then.run(), then);
            }
        });
    }

    private void await(BackupJob started, Consumer<BackupJob> complete, Runnable failed) {
        status(jobs -> {
            BackupJob job = jobs.stream()
                    .filter(each -> each.getJobId().equals(started.getJobId()))
                    .findFirst()
                    .orElse(started);
            switch (job.getState()) {
                case BACKUP_JOB_STATE_COMPLETE -> complete.accept(job);
                case BACKUP_JOB_STATE_PARTIAL -> {
                    load.coverage.count(Coverage.Event.PARTIAL_JOBS);
                    if (isLastRound) {
                        load.report(
                                job.getBackupId(), "job", List.of("is partial without a fault: " + job.getLostList()));
                    }
                    complete.accept(job);
                }
                case BACKUP_JOB_STATE_FAILED -> {
                    load.coverage.count(Coverage.Event.JOBS_FAILED);
                    context.history().event(new HistoryEvent.Note(job.getKind() + " failed: " + job.getError(), null));
                    if (isLastRound) {
                        load.report(job.getBackupId(), "job", List.of("failed without a fault: " + job.getError()));
                    }
                    failed.run();
                }
                default -> {}
            }
        });
    }

    private void delete(String backupId, Runnable then) {
        load.deleted.add(backupId);
        ask(
                BackupServiceGrpc.getDeleteBackupMethod(),
                DeleteBackupRequest.newBuilder().setBackupId(backupId).build(),
                _ -> {
                    load.coverage.count(Coverage.Event.BACKUPS_DELETED);
                    then.run();
                },
                on(then, ErrorReason.BACKUP_NOT_FOUND));
    }

    private void verify(List<String> backupIds, String token, Runnable then) {
        if (backupIds.isEmpty()) {
            then.run();
            return;
        }
        ask(
                BackupServiceGrpc.getVerifyBackupMethod(),
                VerifyBackupRequest.newBuilder()
                        .setBackupId(backupIds.getFirst())
                        .setPageToken(token)
                        .build(),
                response -> {
                    onProblems(backupIds.getFirst(), "verification", response.getProblemsList());
                    int finished = response.getNextPageToken().isEmpty() ? 1 : 0;
                    load.coverage.count(Coverage.Event.BACKUPS_VERIFIED, finished);
                    verify(backupIds.subList(finished, backupIds.size()), response.getNextPageToken(), then);
                },
                on(isLastRound ? this::lastRound : then, ErrorReason.BACKUP_NOT_FOUND));
    }

    private void restore(String backupId, BackupLoad.Source source, Runnable then) {
        String id = nextRequestId();
        String name = TopicChurn.name("restored", id);
        Runnable drop = () -> ask(
                TopicServiceGrpc.getDeleteTopicMethod(),
                DeleteTopicRequest.newBuilder().setName(name).build(),
                _ -> then.run(),
                on(then, ErrorReason.UNKNOWN_TOPIC));
        boolean isPartial = random.chance(corruptIds().contains(backupId) ? 0.8 : 0.15);
        Consumer<BackupJob> check = job -> {
            load.coverage.count(Coverage.Event.TOPIC_RESTORES);
            if (job.getTotalLost() > 0 && !isPartial) {
                load.report(backupId, "job", List.of("is partial without a request: " + job.getLostList()));
            }
            if (job.getTotalLost() > job.getLostCount()) {
                drop.run();
            } else {
                // The restored options take effect after the job.
                pause(
                        random.between(0, 1_000),
                        () -> new RestoreCheck(load, backupId, this, this, job.getLostList())
                                .topic(source, name, drop));
            }
        };
        ask(
                BackupServiceGrpc.getRestoreBackupMethod(),
                RestoreBackupRequest.newBuilder()
                        .setRequestId(id)
                        .setBackupId(backupId)
                        .setTopic(source.topic().topic())
                        .setNewName(name)
                        .setPartial(isPartial)
                        .build(),
                response -> await(response.getJob(), check, drop),
                // The backup may be deleted or corrupt, and a compacted topic may be younger than it.
                on(
                        isLastRound ? this::lastRound : then,
                        ErrorReason.BACKUP_NOT_FOUND,
                        ErrorReason.INVALID_REQUEST,
                        ErrorReason.OBJECT_CORRUPT));
    }
}
