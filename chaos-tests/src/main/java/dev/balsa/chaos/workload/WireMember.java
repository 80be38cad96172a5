package dev.balsa.chaos.workload;

import dev.balsa.chaos.coverage.Allowance;
import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import dev.balsa.client.TopicPartition;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FindCoordinatorRequest.CoordinatorType;
import org.jspecify.annotations.Nullable;

/**
 * A member of the consumer protocol (KIP-848), whose heartbeats carry only what has changed. Like {@link RawMember}, it
 * commits after each fetch with records, leaves and rejoins, and commits for a partition that it no longer owns.
 */
final class WireMember extends WireConsumer {
    static final int SESSION_MS = 3_000;

    private static final double STALE_COMMIT_CHANCE = 0.25;
    private static final Set<Errors> REMOVED = Set.of(Errors.UNKNOWN_MEMBER_ID, Errors.FENCED_MEMBER_EPOCH);
    /** Any other error of a heartbeat is fatal to Kafka's consumer, even a retriable one. */
    private static final Set<Errors> COORDINATOR_ERRORS =
            Set.of(Errors.NOT_COORDINATOR, Errors.COORDINATOR_NOT_AVAILABLE, Errors.COORDINATOR_LOAD_IN_PROGRESS);

    private record Commit(String memberId, int epoch, TopicPartition partition, Position position) {}

    private final String group = context.group() + "-kafka";
    private final Route coordinator = new Route(CoordinatorType.GROUP, group);
    private final MemberHistory history = new MemberHistory(context, process.number(), group);
    private String memberId = newId();
    private int epoch;
    private List<TopicPartition> assigned = List.of();
    /** The partitions that the coordinator has been told of, or null if the next heartbeat must have every field. */
    private @Nullable List<TopicPartition> reported;

    private @Nullable Commit staleCommit;
    private long lastHeartbeatMs;
    private long nextHeartbeatMs;
    private long leavesMs;

    WireMember(Setup setup) {
        super(setup);
    }

    private String newId() {
        return Long.toHexString(random.nextLong());
    }

    @Override
    boolean accepts(ApiKeys api, Errors error) {
        return switch (api) {
            case CONSUMER_GROUP_HEARTBEAT -> COORDINATOR_ERRORS.contains(error) || REMOVED.contains(error);
            case OFFSET_COMMIT ->
                isRetriable(error) || error == Errors.UNKNOWN_MEMBER_ID || error == Errors.STALE_MEMBER_EPOCH;
            default -> super.accepts(api, error);
        };
    }

    @Override
    void runIteration() {
        if (epoch > 0 && process.nowMs() >= leavesMs) {
            leave(false, this::endIteration);
        } else {
            heartbeatIfDue(() -> startAssignedPartitions(() -> sendStaleCommit(this::fetchAndCommit)));
        }
    }

    private ConsumerGroupHeartbeatRequestData heartbeat(int memberEpoch) {
        return new ConsumerGroupHeartbeatRequestData()
                .setGroupId(group)
                .setMemberId(memberId)
                .setMemberEpoch(memberEpoch);
    }

    private void heartbeatIfDue(Runnable then) {
        long sentMs = process.nowMs();
        if (sentMs < nextHeartbeatMs && assigned.equals(reported)) {
            then.run();
            return;
        }
        var request = heartbeat(epoch);
        if (reported == null) {
            request.setRebalanceTimeoutMs(2 * SESSION_MS).setSubscribedTopicNames(List.of(context.topic()));
        }
        if (!assigned.equals(reported)) {
            var topic = new ConsumerGroupHeartbeatRequestData.TopicPartitions()
                    .setTopicId(topicId)
                    .setPartitions(numbers(assigned));
            request.setTopicPartitions(assigned.isEmpty() ? List.of() : List.of(topic));
        }
        reported = assigned;
        request(
                coordinator,
                request,
                ConsumerGroupHeartbeatResponseData.class,
                response -> {
                    onHeartbeat(response, sentMs);
                    then.run();
                },
                error -> {
                    reported = null;
                    if (REMOVED.contains(error)) {
                        reset(true);
                    }
                    then.run();
                });
    }

    private void onHeartbeat(ConsumerGroupHeartbeatResponseData response, long sentMs) {
        lastHeartbeatMs = sentMs;
        nextHeartbeatMs = sentMs + response.heartbeatIntervalMs();
        if (epoch == 0) {
            leavesMs = process.nowMs() + random.between(2_000, 8_000);
        }
        if (response.assignment() != null) {
            assigned = response.assignment().topicPartitions().stream()
                    .flatMap(topic -> topic.partitions().stream())
                    .sorted()
                    .map(context::partition)
                    .toList();
            releaseUnassigned(false);
        }
        epoch = response.memberEpoch();
    }

    /** Must be called before the epoch changes. */
    private void releaseUnassigned(boolean isLost) {
        List<TopicPartition> revoked = positions.keySet().stream()
                .filter(partition -> !assigned.contains(partition))
                .toList();
        for (TopicPartition partition : revoked) {
            staleCommit = new Commit(memberId, epoch, partition, position(partition));
            positions.remove(partition);
        }
        history.revoked(revoked, isLost);
    }

    /** Makes the next heartbeat a join. */
    private void reset(boolean isLost) {
        assigned = List.of();
        releaseUnassigned(isLost);
        reported = null;
        epoch = 0;
    }

    private void leave(boolean isLost, Runnable then) {
        reset(isLost);
        request(coordinator, heartbeat(-1), ConsumerGroupHeartbeatResponseData.class, _ -> then.run(), _ -> then.run());
    }

    private void startAssignedPartitions(Runnable then) {
        List<TopicPartition> gained = assigned.stream()
                .filter(partition -> !positions.containsKey(partition))
                .toList();
        if (gained.isEmpty()) {
            then.run();
            return;
        }
        Consumer<Map<String, Long>> start = committed -> {
            // After a longer time, the history could name this member as the owner after its successor.
            if (process.nowMs() - lastHeartbeatMs < SESSION_MS) {
                gained.forEach(partition ->
                        positions.put(partition, new Position(committed.getOrDefault(partition.toString(), 0L), -1)));
                history.gained(gained, epoch);
            }
            then.run();
        };
        fetchOffsets(group, start, then);
    }

    private void sendStaleCommit(Runnable then) {
        Commit stale = staleCommit;
        if (stale != null && assigned.contains(stale.partition())) {
            staleCommit = null;
        } else if (stale != null && random.chance(STALE_COMMIT_CHANCE)) {
            commit(stale, then);
            return;
        }
        then.run();
    }

    private void fetchAndCommit() {
        if (positions.isEmpty()) {
            endIteration();
            return;
        }
        fetch(new Request.Poll(group), advanced -> {
            if (advanced.isEmpty()) {
                endIteration();
            } else {
                TopicPartition partition = random.pick(advanced);
                commit(new Commit(memberId, epoch, partition, position(partition)), this::endIteration);
            }
        });
    }

    private void commit(Commit commit, Runnable then) {
        var topic = new OffsetCommitRequestData.OffsetCommitRequestTopic()
                .setName(context.topic())
                .setTopicId(topicId);
        topic.partitions()
                .add(new OffsetCommitRequestData.OffsetCommitRequestPartition()
                        .setPartitionIndex(commit.partition().partition())
                        .setCommittedOffset(commit.position().offset())
                        .setCommittedLeaderEpoch(commit.position().leaderEpoch()));
        var request = new OffsetCommitRequestData()
                .setGroupId(group)
                .setMemberId(commit.memberId())
                .setGenerationIdOrMemberEpoch(commit.epoch())
                .setTopics(List.of(topic));
        PendingOperation operation = invoke(new Request.Commit(
                group,
                history.member(),
                Map.of(commit.partition().toString(), commit.position().offset()),
                false));
        request(
                coordinator,
                request,
                OffsetCommitResponseData.class,
                _ -> {
                    operation.succeeded(new Response.Done());
                    setup.onProgress().run();
                    then.run();
                },
                error -> {
                    operation.failed(failure(error, true));
                    // Kafka's commits have no sequence, so only a new member id keeps a late one from taking effect.
                    if (context.coverage()
                            .allows(
                                    Allowance.UNORDERED_KAFKA_COMMIT,
                                    error == LOST && commit.memberId().equals(memberId))) {
                        leave(true, then);
                        memberId = newId();
                    } else {
                        then.run();
                    }
                });
    }
}
