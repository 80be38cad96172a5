package dev.balsa.chaos.workload;

import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.client.TopicPartition;
import dev.balsa.proto.v1.GroupHeartbeatRequest;
import dev.balsa.proto.v1.GroupHeartbeatResponse;
import dev.balsa.proto.v1.GroupPartitions;
import dev.balsa.proto.v1.GroupPartitionsList;
import dev.balsa.proto.v1.GroupServiceGrpc;
import dev.balsa.proto.v1.GroupSubscription;
import dev.balsa.proto.v1.LeaveGroupRequest;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;

/**
 * A consumer group member that heartbeats, reads its assignment, and commits after each non-empty fetch. A crash only
 * drops its connections, so the coordinator must detect it. The member periodically leaves and rejoins to force
 * rebalances. Like a zombie consumer, it also commits for partitions it no longer owns, which the coordinator must
 * reject.
 */
final class RawMember extends RawClient {
    private static final int MAX_STALE_COMMITS = 8;
    private static final long STAY_MIN_MS = 2_000;
    private static final long STAY_MAX_MS = 8_000;

    /** Shorter than required, so that a rebalance completes before the next fault. */
    private static final long HEARTBEAT_MS = 300;

    /** Short enough to send every stale commit between two rebalances. */
    private static final long STALE_COMMIT_INTERVAL_MS = 200;

    private final String group;
    private final int sessionMs;
    private final RawOffsets offsets;
    /** The fetch position of each owned partition. */
    private final Map<TopicPartition, Long> positions = new TreeMap<>();
    /** Commits for partitions no longer owned: the newest first, then the least recently sent. */
    private final ArrayDeque<RawOffsets.CommitAttempt> staleCommits = new ArrayDeque<>();
    /** The latest assignment, including partitions not yet being read. */
    private List<TopicPartition> assigned = List.of();

    private String memberId;
    private long epoch;
    private long sequence;
    private long nextHeartbeatMs;
    private long nextStaleCommitMs;
    private long lastHeartbeatMs;
    private long leavesMs;
    private int iteration;

    /** @param sessionMs the session timeout, from which the member's other timeouts are derived */
    RawMember(ClientProcess process, WorkloadContext context, String group, int sessionMs) {
        super(process, context);
        this.group = group;
        this.sessionMs = sessionMs;
        this.offsets = new RawOffsets(this, group);
        this.memberId = newId();
        this.nextHeartbeatMs = process.nowMs();
        this.nextStaleCommitMs = process.nowMs();
    }

    private String newId() {
        return new UUID(random.nextLong(), random.nextLong()).toString();
    }

    private String member() {
        return "m" + process.number();
    }

    /** Leaves time to try another broker within the session. */
    @Override
    protected long timeoutMs() {
        return 2_000;
    }

    /** Takes every step that is due, so that slow heartbeats do not starve the others. */
    @Override
    public void act() {
        heartbeatIfDue(() -> sendStaleCommitIfDue(() -> leaveIfDue(this::pollAndCommit)));
    }

    @Override
    public void shutDown() {
        leave("the run is over", this::endIteration);
    }

    // ---- membership ---------------------------------------------------------------------------------------------

    private void heartbeatIfDue(Runnable then) {
        long sentMs = process.nowMs();
        if (sentMs < nextHeartbeatMs) {
            then.run();
            return;
        }
        call(
                GroupServiceGrpc.getGroupHeartbeatMethod(),
                heartbeat(),
                response -> {
                    onHeartbeatResponse(response, sentMs);
                    startAssignedPartitions(then);
                },
                failure -> {
                    boolean isRemoved = failure.reason().equals("UNKNOWN_MEMBER")
                            || failure.reason().equals("FENCED_MEMBER_EPOCH");
                    if (isRemoved || isSessionExpired()) {
                        rejoin();
                    }
                    then.run();
                });
    }

    private GroupHeartbeatRequest heartbeat() {
        GroupHeartbeatRequest.Builder request = GroupHeartbeatRequest.newBuilder()
                .setGroup(group)
                .setMemberId(memberId)
                .setMemberEpoch(epoch)
                .setSessionTimeoutMs(sessionMs)
                .setHeartbeatIntervalMs(sessionMs / 6)
                .setRebalanceTimeoutMs(sessionMs * 5 / 3);
        if (epoch == 0) {
            return request.setSubscription(GroupSubscription.newBuilder().addTopics(context.topic()))
                    .build();
        }
        GroupPartitionsList.Builder owned = GroupPartitionsList.newBuilder();
        if (!positions.isEmpty()) {
            owned.addTopics(GroupPartitions.newBuilder()
                    .setTopic(context.topic())
                    .addAllPartitions(positions.keySet().stream()
                            .map(TopicPartition::partition)
                            .toList()));
        }
        return request.setOwned(owned).build();
    }

    private void onHeartbeatResponse(GroupHeartbeatResponse response, long sentMs) {
        lastHeartbeatMs = sentMs;
        if (response.getMemberEpoch() == epoch) {
            nextHeartbeatMs = sentMs + HEARTBEAT_MS;
            return;
        }
        if (epoch == 0) {
            // The stay starts only now, so that a member of a slow cluster still gets to read.
            leavesMs = process.nowMs() + random.between(STAY_MIN_MS, STAY_MAX_MS);
        }
        // The next heartbeat stays due, to acknowledge the revocation immediately.
        assigned = response.getAssignment().getTopicsList().stream()
                .flatMap(topic ->
                        topic.getPartitionsList().stream().map(number -> new TopicPartition(topic.getTopic(), number)))
                .toList();
        List<TopicPartition> revoked = new ArrayList<>(positions.keySet());
        revoked.removeAll(assigned);
        release(revoked, false);
        epoch = response.getMemberEpoch();
    }

    private boolean isSessionExpired() {
        return epoch > 0 && process.nowMs() - lastHeartbeatMs > sessionMs;
    }

    /** Fetches the committed offsets of newly assigned partitions. */
    private void startAssignedPartitions(Runnable then) {
        List<TopicPartition> gained = assigned.stream()
                .filter(partition -> !positions.containsKey(partition))
                .toList();
        if (gained.isEmpty()) {
            then.run();
            return;
        }
        offsets.fetch(
                committed -> {
                    if (isSessionExpired()) {
                        // The response was delayed, so the partitions may have been assigned to another member.
                        rejoin();
                    } else {
                        gained.forEach(partition ->
                                positions.put(partition, committed.getOrDefault(partition.toString(), 0L)));
                        context.history()
                                .event(new HistoryEvent.Gained(
                                        process.number(), group, member(), epoch, names(gained)));
                    }
                    then.run();
                },
                failure -> {
                    // The member either starts over or retries after the next heartbeat.
                    if (random.chance(0.5)) {
                        rejoin();
                    }
                    then.run();
                });
    }

    private void leaveIfDue(Runnable then) {
        if (epoch == 0 || process.nowMs() < leavesMs) {
            then.run();
            return;
        }
        release(List.copyOf(positions.keySet()), false);
        leave("it will rejoin", () -> {
            rejoin();
            then.run();
        });
    }

    /** Leaves the group without retrying. If the request is lost, the session timeout removes the member. */
    private void leave(String cause, Runnable then) {
        if (epoch == 0) {
            then.run();
            return;
        }
        LeaveGroupRequest request = LeaveGroupRequest.newBuilder()
                .setGroup(group)
                .setMemberId(memberId)
                .setMemberEpoch(epoch)
                .setCause(cause)
                .build();
        call(GroupServiceGrpc.getLeaveGroupMethod(), request, response -> then.run(), failure -> then.run());
    }

    /**
     * Makes the next heartbeat a join, half of the time with a new member id. With the same id, earlier in-flight
     * requests must be fenced by their epoch, and the commit sequence continues, since the coordinator may not have
     * seen the member leave.
     */
    private void rejoin() {
        release(List.copyOf(positions.keySet()), true);
        assigned = List.of();
        epoch = 0;
        if (random.chance(0.5)) {
            memberId = newId();
            sequence = 0;
        }
    }

    /** Must be called before the epoch changes. */
    private void release(List<TopicPartition> partitions, boolean isLost) {
        if (partitions.isEmpty()) {
            return;
        }
        for (TopicPartition partition : partitions) {
            // A stale commit looks like either a retry of the last commit or a new one.
            sequence += random.between(0, 1);
            staleCommits.addFirst(attempt(partition));
            positions.remove(partition);
        }
        while (staleCommits.size() > MAX_STALE_COMMITS) {
            staleCommits.removeLast();
        }
        context.history().event(new HistoryEvent.Revoked(process.number(), group, member(), names(partitions), isLost));
    }

    private static List<String> names(List<TopicPartition> partitions) {
        return partitions.stream().map(TopicPartition::toString).sorted().toList();
    }

    // ---- reading ------------------------------------------------------------------------------------------------

    private void pollAndCommit() {
        if (positions.isEmpty()) {
            endIteration();
            return;
        }
        // Round-robin, so that no partition starves.
        TopicPartition partition = List.copyOf(positions.keySet()).get(iteration++ % positions.size());
        long offset = positions.getOrDefault(partition, 0L);
        poll(group, partition, offset, nextOffset -> {
            if (nextOffset > offset) {
                positions.put(partition, nextOffset);
                sequence++;
                offsets.commit(member(), attempt(partition), _ -> endIteration());
            } else {
                endIteration();
            }
        });
    }

    private RawOffsets.CommitAttempt attempt(TopicPartition partition) {
        return new RawOffsets.CommitAttempt(
                memberId, epoch, sequence, partition, positions.getOrDefault(partition, 0L));
    }

    /** Sends the next stale commit, unless its partition has been assigned to this member again. */
    private void sendStaleCommitIfDue(Runnable then) {
        staleCommits.removeIf(commit -> assigned.contains(commit.partition()));
        if (staleCommits.isEmpty() || process.nowMs() < nextStaleCommitMs) {
            then.run();
            return;
        }
        nextStaleCommitMs = process.nowMs() + STALE_COMMIT_INTERVAL_MS;
        RawOffsets.CommitAttempt commit = staleCommits.removeFirst();
        staleCommits.addLast(commit);
        offsets.commit(member(), commit, _ -> then.run());
    }
}
