package dev.balsa.broker.cluster.replica;

import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.partition.PartitionReplica;
import dev.balsa.broker.partition.Replicas;
import dev.balsa.broker.partition.state.StateLoss;
import dev.balsa.log.CorruptRange;
import dev.balsa.log.LogDirectories;
import dev.balsa.log.PartitionLog;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.runtime.MonotonicClock;
import dev.balsa.raft.runtime.RaftGroup;
import dev.balsa.raft.runtime.RaftHost;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Has {@link HaltRecovery} rebuild the running replicas that nothing less can repair: those that have lost their saved
 * state, and those with corrupt entries that the leader has deleted. Such a replica still votes and stores entries, so
 * it is halted only once a {@link ReplicaSurvey} shows that the copy would be better and that its group can spare it.
 * Nothing here is durable, since a restart finds both defects again.
 *
 * <p>Call {@link #poll} from one thread. The getters are thread-safe.
 */
public final class RebuildTrigger {
    /** Part of the reason of a halt for a lost state. */
    public static final String LOST_STATE = "it has lost its saved state, which the leader has";

    /** Part of the reason of a halt for corrupt entries. */
    public static final String DELETED_ENTRIES = "are corrupt, and the leader has deleted them";

    private static final Logger LOG = LoggerFactory.getLogger(RebuildTrigger.class);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(500);
    private static final Duration SURVEY_INTERVAL = Duration.ofSeconds(2);

    /** Also the wait after a halt, so that a replica whose release is rejected runs most of the time. */
    private static final Duration SURVEY_TIMEOUT = Duration.ofSeconds(15);

    /** A replica that has applied its corrupt entries normally deletes their segment well within this time. */
    private static final Duration DELETION_WAIT = Duration.ofMinutes(10);

    private static final int MAX_SURVEYS = 256;

    private static final class Suspect {
        final RaftGroupId group;
        final long sinceNanos;
        long dueNanos;

        @Nullable
        CompletableFuture<ReplicaSurvey.Result> survey;

        Suspect(RaftGroupId group, long nowNanos) {
            this.group = group;
            this.sinceNanos = nowNanos;
            this.dueNanos = nowNanos;
        }
    }

    private record Acceptance(PartitionId partition, long nanos) {}

    private final RaftHost host;
    private final Replicas partitions;
    private final LogDirectories logs;
    private final ReplicaSurvey surveys;
    private final HaltRecovery recovery;
    private final MonotonicClock clock;
    private final Map<RaftGroupId, Suspect> suspects = new TreeMap<>();
    private final Map<RaftGroupId, Acceptance> accepted = new ConcurrentSkipListMap<>();
    private long nextPollNanos;

    public RebuildTrigger(
            RaftHost host,
            Replicas partitions,
            LogDirectories logs,
            ReplicaSurvey surveys,
            HaltRecovery recovery,
            MonotonicClock clock) {
        this.host = host;
        this.partitions = partitions;
        this.logs = logs;
        this.surveys = surveys;
        this.recovery = recovery;
        this.clock = clock;
        this.nextPollNanos = clock.nanos();
    }

    /** Returns the partitions whose replica here has an incomplete state, while another may have a better one. */
    public List<PartitionId> pendingLosses() {
        return partitions.withPendingLoss().stream()
                .map(PartitionReplica::partition)
                .toList();
    }

    /** Returns the partitions for which this process has found, within a day, that no replica has the lost state. */
    public List<PartitionId> acceptedLosses() {
        return accepted.values().stream().map(Acceptance::partition).toList();
    }

    /** Cheap enough to call on every tick. */
    public void poll() {
        long nowNanos = clock.nanos();
        if (nowNanos - nextPollNanos < 0) {
            return;
        }
        nextPollNanos = nowNanos + POLL_INTERVAL.toNanos();
        accepted.values().removeIf(loss -> nowNanos - loss.nanos() >= HaltHistory.MEMORY.toNanos());
        findSuspects(nowNanos);
        suspects.values().forEach(suspect -> finishSurvey(suspect, nowNanos));
        startSurveys(nowNanos);
    }

    /** Omits the metadata log, which cannot be discarded while the broker's other replicas depend on it. */
    private void findSuspects(long nowNanos) {
        Set<RaftGroupId> found = new TreeSet<>();
        partitions.withPendingLoss().forEach(replica -> found.add(replica.group()));
        logs.corruptLogs().forEach(log -> found.add(log.descriptor().group()));
        found.remove(RaftGroupId.METADATA);
        // One that is being reopened keeps its next due time.
        suspects.values().removeIf(suspect -> !found.contains(suspect.group) && nowNanos - suspect.dueNanos >= 0);
        found.forEach(group -> suspects.computeIfAbsent(group, _ -> new Suspect(group, nowNanos)));
    }

    private void startSurveys(long nowNanos) {
        long running = suspects.values().stream()
                .filter(suspect -> suspect.survey != null)
                .count();
        List<Suspect> due = suspects.values().stream()
                .filter(suspect -> nowNanos - suspect.dueNanos >= 0)
                .sorted(Comparator.comparingLong(suspect -> suspect.dueNanos - nowNanos))
                .limit(MAX_SURVEYS - running)
                .toList();
        for (Suspect suspect : due) {
            RaftGroup group = host.group(suspect.group);
            suspect.survey = group == null ? null : surveys.of(group);
            suspect.dueNanos = nowNanos + (group == null ? SURVEY_INTERVAL : SURVEY_TIMEOUT).toNanos();
        }
    }

    private void finishSurvey(Suspect suspect, long nowNanos) {
        CompletableFuture<ReplicaSurvey.Result> survey = suspect.survey;
        if (survey == null || (!survey.isDone() && nowNanos - suspect.dueNanos < 0)) {
            return;
        }
        suspect.survey = null;
        suspect.dueNanos = nowNanos + SURVEY_INTERVAL.toNanos();
        RaftGroup group = host.group(suspect.group);
        if (group == null || !survey.isDone() || survey.isCompletedExceptionally()) {
            return;
        }
        ReplicaSurvey.Result result = survey.resultNow();
        PartitionReplica partition = partitions.find(suspect.group);
        StateLoss loss = partition == null ? StateLoss.NONE : partition.stateLoss();
        boolean isOverdue = nowNanos - suspect.sinceNanos >= DELETION_WAIT.toNanos();
        List<CorruptRange> corruption = group.log() instanceof PartitionLog log ? log.corruption() : List.of();
        Optional<String> cause = result.rebuildCause(loss, corruption, isOverdue);
        if (cause.isPresent()) {
            recovery.rebuild(group, cause.get());
            suspect.dueNanos = nowNanos + SURVEY_TIMEOUT.toNanos();
        } else if (partition != null && result.isLostEverywhere(loss)) {
            accept(partition, loss, nowNanos);
        }
    }

    private void accept(PartitionReplica replica, StateLoss loss, long nowNanos) {
        LOG.warn(
                "No replica of {} has the state of the entries up to index {}; continuing without it",
                replica.partition(),
                loss.lastIndex());
        accepted.put(replica.group(), new Acceptance(replica.partition(), nowNanos));
        replica.acceptStateLoss(loss);
    }
}
