package dev.balsa.chaos.virtual;

import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import dev.balsa.chaos.workload.FailedCall;
import dev.balsa.chaos.workload.RawProduce;
import dev.balsa.chaos.workload.RawRead;
import dev.balsa.client.TopicPartition;
import dev.balsa.proto.v1.CommitOffsetsRequest;
import dev.balsa.proto.v1.FetchOffsetsRequest;
import dev.balsa.proto.v1.FetchOffsetsResponse;
import dev.balsa.proto.v1.FetchPartition;
import dev.balsa.proto.v1.FetchRequest;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.FetchedOffset;
import dev.balsa.proto.v1.FetchedPartition;
import dev.balsa.proto.v1.GroupHeartbeatRequest;
import dev.balsa.proto.v1.GroupHeartbeatResponse;
import dev.balsa.proto.v1.GroupPartitions;
import dev.balsa.proto.v1.GroupPartitionsList;
import dev.balsa.proto.v1.GroupServiceGrpc;
import dev.balsa.proto.v1.GroupSubscription;
import dev.balsa.proto.v1.LeaveGroupRequest;
import dev.balsa.proto.v1.OffsetCommit;
import dev.balsa.proto.v1.OffsetServiceGrpc;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * A consumer group member that heartbeats, reads its assignment, commits after each non-empty fetch, and periodically
 * leaves and rejoins. Like a zombie consumer, it also commits for partitions it no longer owns, which the coordinator
 * must reject.
 */
final class GroupMember extends VirtualClient {
    static final String GROUP = "readers";
    private static final int SESSION_MS = 3_000;
    private static final int INTERVAL_MS = 500;
    private static final int REBALANCE_MS = 5_000;
    private static final int MAX_WAIT_MS = 20;
    private static final int MAX_BYTES = 64 << 10;
    /** Kept small, so that each stale commit is sent while the partition's new owner still holds it. */
    private static final int MAX_STALE_COMMITS = 4;

    private static final long STAY_MIN_MS = 2_000;
    private static final long STAY_MAX_MS = 8_000;

    private record CommitAttempt(String member, long epoch, long sequence, TopicPartition partition, long offset) {}

    /** The fetch position of each owned partition. */
    private final Map<TopicPartition, Long> positions = new TreeMap<>();

    private String memberId;
    private long epoch;
    private long sequence;
    private long nextHeartbeatUs;
    private long lastHeartbeatUs;
    private long leavesUs;
    private int turn;
    /** Commits for partitions no longer owned, newest last. */
    private final ArrayDeque<CommitAttempt> staleCommits = new ArrayDeque<>();

    private boolean isStaleCommitDue;

    GroupMember(VirtualClientContext context, int number) {
        super(context, number);
        memberId = newId();
    }

    @Override
    String load() {
        return "raw-group";
    }

    @Override
    VirtualClient successor(int other) {
        return new GroupMember(context, other);
    }

    @Override
    void start() {
        leavesUs = nowUs() + stayUs();
        super.start();
    }

    private long stayUs() {
        return VirtualRun.us(random.between(STAY_MIN_MS, STAY_MAX_MS));
    }

    private String newId() {
        return new UUID(random.nextLong(), random.nextLong()).toString();
    }

    private long nowUs() {
        return context.world().queue().nowUs();
    }

    private String member() {
        return "m" + number;
    }

    @Override
    void act() {
        List<TopicPartition> own = List.copyOf(positions.keySet());
        if (nowUs() >= leavesUs) {
            leave();
        } else if (nowUs() >= nextHeartbeatUs) {
            heartbeat();
        } else if (isStaleCommitDue) {
            isStaleCommitDue = false;
            sendStaleCommit();
        } else if (!own.isEmpty()) {
            poll(own.get(turn++ % own.size()));
        } else {
            scheduleNext();
        }
    }

    // ---- membership ---------------------------------------------------------------------------------------------

    private void heartbeat() {
        long sentUs = nowUs();
        GroupHeartbeatRequest.Builder request = GroupHeartbeatRequest.newBuilder()
                .setGroup(GROUP)
                .setMemberId(memberId)
                .setMemberEpoch(epoch)
                .setSessionTimeoutMs(SESSION_MS)
                .setHeartbeatIntervalMs(INTERVAL_MS)
                .setRebalanceTimeoutMs(REBALANCE_MS);
        String topic = context.partitions().getFirst().topic();
        if (epoch == 0) {
            request.setSubscription(GroupSubscription.newBuilder().addTopics(topic));
        } else {
            GroupPartitionsList.Builder mine = GroupPartitionsList.newBuilder();
            if (!positions.isEmpty()) {
                mine.addTopics(GroupPartitions.newBuilder()
                        .setTopic(topic)
                        .addAllPartitions(positions.keySet().stream()
                                .map(TopicPartition::partition)
                                .sorted()
                                .toList()));
            }
            request.setOwned(mine);
        }
        call(
                GroupServiceGrpc.getGroupHeartbeatMethod(),
                request.build(),
                response -> onHeartbeatResponse(response, sentUs),
                this::onHeartbeatFailure);
    }

    private void onHeartbeatResponse(GroupHeartbeatResponse response, long sentUs) {
        lastHeartbeatUs = sentUs;
        isStaleCommitDue = !staleCommits.isEmpty();
        nextHeartbeatUs = sentUs + VirtualRun.us(INTERVAL_MS);
        if (response.getMemberEpoch() == epoch) {
            scheduleNext();
            return;
        }
        long epochBefore = epoch;
        epoch = response.getMemberEpoch();
        // Heartbeat immediately to acknowledge the revocation.
        nextHeartbeatUs = sentUs;
        List<TopicPartition> assigned = new ArrayList<>();
        for (GroupPartitions topic : response.getAssignment().getTopicsList()) {
            topic.getPartitionsList().forEach(number -> assigned.add(new TopicPartition(topic.getTopic(), number)));
        }
        release(
                positions.keySet().stream()
                        .filter(partition -> !assigned.contains(partition))
                        .toList(),
                epochBefore,
                false);
        List<TopicPartition> gained = assigned.stream()
                .filter(partition -> !positions.containsKey(partition))
                .toList();
        if (gained.isEmpty()) {
            scheduleNext();
        } else {
            begin(gained);
        }
    }

    private void onHeartbeatFailure(FailedCall failure) {
        boolean isRemoved =
                failure.reason().equals("UNKNOWN_MEMBER") || failure.reason().equals("FENCED_MEMBER_EPOCH");
        if (isRemoved || isSessionExpired()) {
            rejoin();
        }
        scheduleNext();
    }

    private boolean isSessionExpired() {
        return epoch > 0 && nowUs() - lastHeartbeatUs > VirtualRun.us(SESSION_MS);
    }

    /** Rejoins with a new member id, so that earlier in-flight requests are not attributed to the new membership. */
    private void rejoin() {
        release(List.copyOf(positions.keySet()), epoch, true);
        memberId = newId();
        epoch = 0;
        sequence = 0;
    }

    private void leave() {
        leavesUs = nowUs() + stayUs();
        if (epoch == 0) {
            scheduleNext();
            return;
        }
        release(List.copyOf(positions.keySet()), epoch, false);
        LeaveGroupRequest request = LeaveGroupRequest.newBuilder()
                .setGroup(GROUP)
                .setMemberId(memberId)
                .setMemberEpoch(epoch)
                .setCause("it comes again")
                .build();
        rejoin();
        // No retry: if the request is lost, the session timeout removes the member.
        call(GroupServiceGrpc.getLeaveGroupMethod(), request, response -> scheduleNext(), failure -> scheduleNext());
    }

    private void begin(List<TopicPartition> gained) {
        call(
                OffsetServiceGrpc.getFetchOffsetsMethod(),
                FetchOffsetsRequest.newBuilder().setGroup(GROUP).build(),
                response -> {
                    if (isSessionExpired()) {
                        // The response was delayed, so the partitions may have been assigned to another member.
                        rejoin();
                        scheduleNext();
                        return;
                    }
                    Map<TopicPartition, Long> committed = committed(response);
                    gained.forEach(partition -> positions.put(partition, committed.getOrDefault(partition, 0L)));
                    context.history()
                            .event(new HistoryEvent.Gained(number, GROUP, member(), Response.NONE, names(gained)));
                    scheduleNext();
                },
                failure -> {
                    // The member cannot read without committed offsets, so it starts over.
                    rejoin();
                    scheduleNext();
                });
    }

    private static Map<TopicPartition, Long> committed(FetchOffsetsResponse response) {
        Map<TopicPartition, Long> offsets = new HashMap<>();
        for (FetchedOffset fetched : response.getOffsetsList()) {
            if (fetched.hasOffset()) {
                offsets.put(
                        new TopicPartition(
                                fetched.getTarget().getTopic(),
                                fetched.getTarget().getPartition()),
                        fetched.getOffset());
            }
        }
        return offsets;
    }

    /** @param lastEpoch the last epoch in which the member owned the partitions */
    private void release(List<TopicPartition> partitions, long lastEpoch, boolean isLost) {
        if (partitions.isEmpty()) {
            return;
        }
        for (TopicPartition partition : partitions) {
            long offset = positions.getOrDefault(partition, 0L);
            staleCommits.add(new CommitAttempt(memberId, lastEpoch, ++sequence, partition, offset));
            positions.remove(partition);
        }
        while (staleCommits.size() > MAX_STALE_COMMITS) {
            staleCommits.remove();
        }
        context.history().event(new HistoryEvent.Revoked(number, GROUP, member(), names(partitions), isLost));
    }

    private static List<String> names(List<TopicPartition> partitions) {
        return partitions.stream().map(TopicPartition::toString).sorted().collect(Collectors.toList());
    }

    // ---- reading ------------------------------------------------------------------------------------------------

    private void poll(TopicPartition partition) {
        long offset = positions.getOrDefault(partition, 0L);
        FetchRequest fetch = FetchRequest.newBuilder()
                .setMaxWaitMs(MAX_WAIT_MS)
                .addPartitions(FetchPartition.newBuilder()
                        .setTarget(RawProduce.wire(partition))
                        .setOffset(offset)
                        .setMaxBytes(MAX_BYTES))
                .build();
        Request request = new Request.Poll(GROUP);
        long operation = context.history().invoked(number, request);
        call(
                FetchServiceGrpc.getFetchMethod(),
                fetch,
                response -> onFetchResponse(operation, request, partition, offset, response.getPartitions(0)),
                failure -> {
                    context.history().unknown(number, operation, request, failure.reason());
                    scheduleNext();
                });
    }

    private void onFetchResponse(
            long operation, Request request, TopicPartition partition, long offset, FetchedPartition fetched) {
        if (fetched.hasError()) {
            switchBroker();
            context.history()
                    .unknown(
                            number,
                            operation,
                            request,
                            FailedCall.of(fetched.getError()).reason());
            scheduleNext();
            return;
        }
        RawRead read = RawRead.of(fetched.getData(), offset);
        positions.put(partition, read.nextOffset());
        context.history().succeeded(number, operation, request, new Response.Polled(List.of(read.batch(partition))));
        if (read.nextOffset() > offset) {
            commit(new CommitAttempt(memberId, epoch, ++sequence, partition, read.nextOffset()));
        } else {
            scheduleNext();
        }
    }

    /** Sends the next stale commit, unless its partition has been assigned to this member again. */
    private void sendStaleCommit() {
        CommitAttempt given = staleCommits.remove();
        if (positions.containsKey(given.partition())) {
            scheduleNext();
        } else {
            staleCommits.add(given);
            commit(given);
        }
    }

    private void commit(CommitAttempt attempt) {
        Request request =
                new Request.Commit(GROUP, member(), Map.of(attempt.partition().toString(), attempt.offset()), false);
        CommitOffsetsRequest commit = CommitOffsetsRequest.newBuilder()
                .setGroup(GROUP)
                .setMemberId(attempt.member())
                .setMemberEpoch(attempt.epoch())
                .setCommitSequence(attempt.sequence())
                .addOffsets(OffsetCommit.newBuilder()
                        .setTarget(RawProduce.wire(attempt.partition()))
                        .setOffset(attempt.offset()))
                .build();
        long operation = context.history().invoked(number, request);
        call(
                OffsetServiceGrpc.getCommitOffsetsMethod(),
                commit,
                response -> {
                    if (response.getOffsets(0).hasError()) {
                        onCommitFailure(
                                operation,
                                request,
                                FailedCall.of(response.getOffsets(0).getError()));
                    } else {
                        context.history().succeeded(number, operation, request, new Response.Done());
                        scheduleNext();
                    }
                },
                failure -> onCommitFailure(operation, request, failure));
    }

    private void onCommitFailure(long operation, Request request, FailedCall failure) {
        if (failure.isDefinite()) {
            context.history().rejected(number, operation, request, failure.reason());
        } else {
            context.history().unknown(number, operation, request, failure.reason());
        }
        scheduleNext();
    }

    /** A member needs several requests for each poll, and must stay within its session timeout. */
    @Override
    int slowdown() {
        return Math.min(2, context.slowdown());
    }
}
