package dev.balsa.broker.backup;

import dev.balsa.broker.cluster.health.Problem;
import dev.balsa.broker.coordinator.group.GroupTopic;
import dev.balsa.broker.coordinator.transaction.TransactionCoordinators;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.error.LeaderAndEpoch;
import dev.balsa.broker.metadata.ImageBuilder;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataRecords;
import dev.balsa.broker.metadata.PartitionAssignment;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.internal.v1.AdvanceCutRequest;
import dev.balsa.proto.internal.v1.CutResult;
import dev.balsa.proto.internal.v1.CutStep;
import dev.balsa.proto.v1.PartitionError;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * One attempt to capture the whole cluster consistently; {@code docs/internals/backup.md} explains the order of the
 * steps. Control thread only.
 */
final class BackupCut {
    private static final long MIN_TIMEOUT_MS = 3_000;
    private static final long MAX_TIMEOUT_MS = 30_000;
    private static final long TIMEOUT_MS_PER_PARTITION = 3;
    private static final long MAX_HOLD_MS = 10_000;

    /** Enough for a leadership transfer, or for the first election of a new partition. */
    private static final int RETRIES = 5;

    /** Each further cut doubles the retries up to this, since a busy cluster may always have an election. */
    private static final int MAX_RETRIES = 40;

    private static final long RETRY_MS = 50;

    /** A topic's records may have moved elsewhere before its deletion, so new cuts are better than leaving it out. */
    private static final int CUTS_BEFORE_OMISSION = 3;

    private static final int MAX_NAMES = 5;

    private final BackupDependencies broker;
    private final RunningJob job;
    private final String id;
    private final int maxRetries;
    private final int cutsWithDeletions;
    private final SortedSet<String> omitted = new TreeSet<>();
    private final SortedSet<Integer> participants = new TreeSet<>();
    private final SortedMap<Integer, List<PartitionAssignment>> captures = new TreeMap<>();
    private final List<PartitionAssignment> withQueues = new ArrayList<>();

    /** The broker that has captured the queue states, by Raft group id. */
    private final Map<Long, Integer> queueCaptures = new TreeMap<>();

    private MetadataImage image = MetadataImage.EMPTY;
    private long startNanos;
    private long timeoutMs;
    private long timeMs;
    private long holdMs;
    private long sizeBytes;

    /** @param previous the last attempt, which has failed */
    BackupCut(BackupDependencies broker, RunningJob job, @Nullable BackupCut previous) {
        this.broker = broker;
        this.job = job;
        this.id = broker.ids().get().toString();
        this.maxRetries = previous == null ? RETRIES : Math.min(MAX_RETRIES, 2 * previous.maxRetries);
        this.cutsWithDeletions = previous == null
                ? 0
                : previous.cutsWithDeletions
                        + (previous.image.partitions().values().stream().anyMatch(this::isDeleted) ? 1 : 0);
    }

    /** Checks every leader first, so that an unavailable partition does not delay commits. */
    CompletableFuture<Void> take() {
        MetadataImage before = broker.metadata().image();
        job.phase("checking leaders");
        startNanos = broker.clock().nanos();
        timeoutMs = Math.min(
                MAX_TIMEOUT_MS,
                MIN_TIMEOUT_MS + TIMEOUT_MS_PER_PARTITION * before.partitions().size());
        return onLeaders(CutStep.CUT_STEP_CHECK, partitions(before, _ -> true), maxRetries)
                .thenCompose(_ -> capture(before));
    }

    private CompletableFuture<Void> capture(MetadataImage before) {
        List<PartitionAssignment> transactions = partitions(before, TransactionCoordinators.TOPIC::equals);
        job.phase("capturing");
        timeMs = broker.clusterClock().now().estimateMs();
        startNanos = broker.clock().nanos();
        timeoutMs = transactions.isEmpty() ? timeoutMs : Math.min(timeoutMs, MAX_HOLD_MS);
        return onLeaders(CutStep.CUT_STEP_CAPTURE, transactions, 0)
                .thenCompose(_ -> captureGroups(before))
                .thenCompose(_ -> captureQueues())
                .thenCompose(_ -> capturePartitions())
                .thenCompose(_ -> releaseCommits())
                .whenComplete((_, _) -> holdMs = transactions.isEmpty() ? 0 : broker.millisSince(startNanos))
                .thenCompose(_ -> job.read())
                .thenCompose(after -> TopicName.INTERNAL.stream()
                                .anyMatch(name -> before.topic(name) == null && after.topic(name) != null)
                        ? Futures.failed(ErrorReason.NO_LEADER, "coordinators were created during the cut")
                        : CompletableFuture.completedFuture(null));
    }

    private CompletableFuture<Void> captureGroups(MetadataImage before) {
        return onLeaders(CutStep.CUT_STEP_CAPTURE, partitions(before, GroupTopic.NAME::equals), maxRetries);
    }

    private CompletableFuture<Void> captureQueues() {
        return onLeaders(CutStep.CUT_STEP_CAPTURE_QUEUES, withQueues, maxRetries);
    }

    private CompletableFuture<Void> capturePartitions() {
        return job.read().thenCompose(current -> {
            image = current;
            return onLeaders(
                    CutStep.CUT_STEP_CAPTURE, partitions(image, name -> !TopicName.isInternal(name)), maxRetries);
        });
    }

    private CompletableFuture<Void> releaseCommits() {
        List<CompletableFuture<Void>> calls = new ArrayList<>();
        captures.forEach((brokerId, captured) -> {
            List<PartitionAssignment> held = captured.stream()
                    .filter(one -> one.topic().equals(TransactionCoordinators.TOPIC))
                    .toList();
            if (!held.isEmpty()) {
                calls.add(onBroker(brokerId, CutStep.CUT_STEP_RELEASE, held, 0));
            }
        });
        return Futures.all(calls).thenAccept(_ -> {});
    }

    /** Ends the holds and frees the captures. A broker that misses this does so when they expire. */
    void discard() {
        List.copyOf(participants).forEach(this::discard);
    }

    void discard(int brokerId) {
        if (participants.remove(brokerId)) {
            var _ = broker.peers()
                    .advance(
                            brokerId,
                            request(CutStep.CUT_STEP_DISCARD, MIN_TIMEOUT_MS).build());
        }
    }

    String id() {
        return id;
    }

    /** The metadata of the cut. */
    MetadataImage image() {
        return image;
    }

    /** Leaves the partition's topic out, if it has been deleted and deletions keep defeating the cuts. */
    boolean tryOmit(PartitionAssignment partition) {
        if (cutsWithDeletions < CUTS_BEFORE_OMISSION || !isDeleted(partition)) {
            return false;
        }
        if (omitted.add(partition.topic())) {
            image = new ImageBuilder(image)
                    .apply(MetadataRecords.topicDeleted(partition.topicId()))
                    .image();
        }
        return true;
    }

    private boolean isDeleted(PartitionAssignment partition) {
        return !TopicName.isInternal(partition.topic())
                && broker.metadata().image().topic(partition.topicId()) == null;
    }

    List<String> warnings() {
        return omitted.isEmpty()
                ? List.of()
                : List.of("the backup lacks topics that were deleted while it ran: "
                        + Problem.abbreviate(List.copyOf(omitted), MAX_NAMES));
    }

    /** By the broker that holds them. */
    SortedMap<Integer, List<PartitionAssignment>> captures() {
        return captures;
    }

    long timeMs() {
        return timeMs;
    }

    /** Also set if the attempt has failed. */
    long holdMs() {
        return holdMs;
    }

    /** An estimate. */
    long sizeBytes() {
        return sizeBytes;
    }

    static List<PartitionAssignment> partitions(MetadataImage image, Predicate<String> topics) {
        return image.partitions().values().stream()
                .filter(one -> topics.test(one.topic()))
                .toList();
    }

    static Failure failure(int brokerId, PartitionAssignment partition, PartitionError error) {
        return Failure.of(
                ErrorReason.named(error.getReason()).orElse(ErrorReason.INTERNAL),
                partition.id() + " on broker " + brokerId + ": " + error.getMessage());
    }

    private CompletableFuture<Void> onLeaders(CutStep step, List<PartitionAssignment> partitions, int retries) {
        SortedMap<Integer, List<PartitionAssignment>> byLeader = new TreeMap<>();
        for (PartitionAssignment partition : partitions) {
            if (isDeleted(partition)) {
                if (step == CutStep.CUT_STEP_CHECK || tryOmit(partition)) {
                    continue;
                }
                return Futures.failed(ErrorReason.NO_LEADER, partition.id() + " was deleted during the cut");
            }
            byLeader.computeIfAbsent(broker.leaderOf(partition.id()), _ -> new ArrayList<>())
                    .add(partition);
        }
        List<PartitionAssignment> leaderless = byLeader.get(LeaderAndEpoch.UNKNOWN_ID);
        if (leaderless != null) {
            return retry(
                    step,
                    partitions,
                    retries,
                    Failure.of(
                            ErrorReason.NO_LEADER,
                            leaderless.getFirst().id() + " has no leader; see `balsa cluster health`"));
        }
        return Futures.all(byLeader.entrySet().stream()
                        .map(led -> onBroker(led.getKey(), step, led.getValue(), retries))
                        .toList())
                .thenAccept(_ -> {});
    }

    /** Repeats only what the broker has rejected: a call without a response could still capture, after the hold. */
    private CompletableFuture<Void> onBroker(
            int brokerId, CutStep step, List<PartitionAssignment> partitions, int retries) {
        long remainingMs = timeoutMs - broker.millisSince(startNanos);
        if (remainingMs <= 0 || !job.isActive()) {
            return Futures.failed(
                    ErrorReason.COMMIT_TIMEOUT,
                    "the cut took more than " + timeoutMs + " ms; look for slow brokers with `balsa cluster health`");
        }
        AdvanceCutRequest.Builder request = request(step, remainingMs);
        for (PartitionAssignment one : partitions) {
            long groupId = one.partition().group().value();
            request.addGroupIds(groupId);
            TopicImage topic = image.topic(one.topicId());
            if (topic != null && !topic.isTiered() && image.tieredTopics().contains(topic.id())) {
                request.addUntieredGroupIds(groupId);
            }
            Integer holderId = queueCaptures.get(groupId);
            if (holderId != null) {
                if (holderId != brokerId) {
                    return Futures.failed(
                            ErrorReason.LEADERSHIP_LOST, "the leader of " + one.id() + " changed during the cut");
                }
                request.addQueueGroupIds(groupId);
            }
        }
        participants.add(brokerId);
        return broker.thread()
                .adopt(broker.peers().advance(brokerId, request.build()))
                .thenCompose(response -> {
                    List<PartitionAssignment> rejected = new ArrayList<>();
                    Failure first = null;
                    for (int i = 0; i < partitions.size(); i++) {
                        CutResult result = response.getResults(i);
                        if (result.hasError()) {
                            rejected.add(partitions.get(i));
                            first = first == null ? failure(brokerId, partitions.get(i), result.getError()) : first;
                        } else if (step == CutStep.CUT_STEP_CAPTURE) {
                            captures.computeIfAbsent(brokerId, _ -> new ArrayList<>())
                                    .add(partitions.get(i));
                            sizeBytes += result.getSizeBytes();
                        } else if (step == CutStep.CUT_STEP_CAPTURE_QUEUES) {
                            queueCaptures.put(request.getGroupIds(i), brokerId);
                        } else if (result.getHasQueues()) {
                            withQueues.add(partitions.get(i));
                        }
                    }
                    return first == null
                            ? CompletableFuture.completedFuture(null)
                            : retry(step, rejected, retries, first);
                });
    }

    private CompletableFuture<Void> retry(
            CutStep step, List<PartitionAssignment> partitions, int retries, Failure cause) {
        return retries == 0 || broker.millisSince(startNanos) + RETRY_MS >= timeoutMs
                ? Futures.failed(cause)
                : job.delay(RETRY_MS).thenCompose(_ -> onLeaders(step, partitions, retries - 1));
    }

    private AdvanceCutRequest.Builder request(CutStep step, long remainingMs) {
        return AdvanceCutRequest.newBuilder().setCutId(id).setStep(step).setTimeoutMs(remainingMs);
    }
}
