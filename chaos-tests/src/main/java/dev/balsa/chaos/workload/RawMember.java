package dev.balsa.chaos.workload;

import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import dev.balsa.client.TopicPartition;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/**
 * A consumer group member that implements the group protocol with raw calls. A crash only drops its connections, so the
 * coordinator must detect it. The member periodically leaves and rejoins to force rebalances. Like a zombie consumer,
 * it also commits for partitions it no longer owns, which the coordinator must reject.
 */
final class RawMember implements Client {
    static final int SESSION_MS = 6_000;
    private static final int MAX_STALE_COMMITS = 8;
    private static final long STAY_NANOS = TimeUnit.SECONDS.toNanos(6);
    /** Staggers the members' first departures, starting early in the run. */
    private static final int STAGGER_SLOTS = 3;

    private static final long STAGGER_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** Shorter than required, so that a rebalance completes before the next fault. */
    private static final long HEARTBEAT_NANOS = TimeUnit.MILLISECONDS.toNanos(300);
    /** Short enough to send every stale commit between two rebalances. */
    private static final long STALE_COMMIT_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    private final int process;
    private final WorkloadContext context;
    private final String group;
    private final RawCalls calls;
    /** The fetch position of each owned partition. */
    private final Map<TopicPartition, Long> positions = new TreeMap<>();
    /** Commits for partitions no longer owned: the newest first, then the least recently sent. */
    private final ArrayDeque<RawOffsets.CommitAttempt> staleCommits = new ArrayDeque<>();

    private final String memberId = UUID.randomUUID().toString();
    /** The latest assignment, including partitions not yet being read. */
    private List<TopicPartition> assigned = List.of();

    private long epoch;
    private long sequence;
    private long nextHeartbeatNanos = System.nanoTime();
    private long nextStaleCommitNanos = System.nanoTime();
    private long lastHeartbeatNanos;
    private long leavesNanos;
    private int turn;

    RawMember(int process, WorkloadContext context, String group) {
        this.process = process;
        this.context = context;
        this.group = group;
        this.calls = new RawCalls(context.bootstrap(), process);
        this.leavesNanos = System.nanoTime() + (1 + process % STAGGER_SLOTS) * STAGGER_NANOS;
    }

    private String member() {
        return "m" + process;
    }

    @Override
    public void act() {
        if (System.nanoTime() - nextHeartbeatNanos >= 0) {
            heartbeat();
        }
        if (System.nanoTime() - nextStaleCommitNanos >= 0) {
            nextStaleCommitNanos = System.nanoTime() + STALE_COMMIT_INTERVAL_NANOS;
            sendStaleCommit();
        }
        if (System.nanoTime() - leavesNanos >= 0) {
            release(List.copyOf(positions.keySet()), epoch, false);
            RawHeartbeat.leave(calls, group, memberId, epoch);
            rejoin();
            leavesNanos = System.nanoTime() + STAY_NANOS;
        }
        // Round-robin, so that no partition starves.
        List<TopicPartition> own = List.copyOf(positions.keySet());
        if (!own.isEmpty()) {
            poll(own.get(turn++ % own.size()));
        }
    }

    private void heartbeat() {
        long sentNanos = System.nanoTime();
        RawHeartbeat beat = new RawHeartbeat(group, memberId, epoch, context.topic(), SESSION_MS, positions.keySet());
        switch (beat.send(calls)) {
            case RawCalls.Outcome.Done<RawHeartbeat.Assignment>(RawHeartbeat.Assignment response) -> {
                lastHeartbeatNanos = sentNanos;
                nextHeartbeatNanos = sentNanos + HEARTBEAT_NANOS;
                if (response.epoch() != epoch) {
                    long epochBefore = epoch;
                    epoch = response.epoch();
                    assigned = response.assigned();
                    List<TopicPartition> revoked = new ArrayList<>(positions.keySet());
                    revoked.removeAll(assigned);
                    release(revoked, epochBefore, false);
                    // Heartbeat immediately to acknowledge the revocation.
                    nextHeartbeatNanos = sentNanos;
                }
                startAssignedPartitions();
            }
            case RawCalls.Outcome.Failed<RawHeartbeat.Assignment>(FailedCall failure) -> {
                boolean isRemoved = failure.reason().equals("UNKNOWN_MEMBER")
                        || failure.reason().equals("FENCED_MEMBER_EPOCH");
                boolean isSessionExpired =
                        epoch > 0 && System.nanoTime() - lastHeartbeatNanos > TimeUnit.MILLISECONDS.toNanos(SESSION_MS);
                if (isRemoved || isSessionExpired) {
                    rejoin();
                }
            }
        }
    }

    /**
     * Rejoins with the same member id, which avoids waiting for a session timeout; earlier in-flight requests must be
     * fenced by their epoch. The commit sequence continues, since the coordinator may not have seen the member leave.
     */
    private void rejoin() {
        release(List.copyOf(positions.keySet()), epoch, true);
        assigned = List.of();
        epoch = 0;
    }

    /** Fetches the committed offsets of newly assigned partitions. A failure is retried after the next heartbeat. */
    private void startAssignedPartitions() {
        List<TopicPartition> gained = assigned.stream()
                .filter(partition -> !positions.containsKey(partition))
                .toList();
        if (!gained.isEmpty()
                && RawOffsets.committed(calls, group)
                        instanceof
                        RawCalls.Outcome.Done<Map<TopicPartition, Long>>(Map<TopicPartition, Long> committed)) {
            gained.forEach(partition -> positions.put(partition, committed.getOrDefault(partition, 0L)));
            context.history().event(new HistoryEvent.Gained(process, group, member(), Response.NONE, names(gained)));
        }
    }

    /** @param lastEpoch the last epoch in which the member owned the partitions */
    private void release(List<TopicPartition> partitions, long lastEpoch, boolean isLost) {
        if (!partitions.isEmpty()) {
            partitions.forEach(partition -> staleCommits.addFirst(new RawOffsets.CommitAttempt(
                    group, memberId, lastEpoch, sequence, partition, positions.getOrDefault(partition, 0L))));
            while (staleCommits.size() > MAX_STALE_COMMITS) {
                staleCommits.removeLast();
            }
            partitions.forEach(positions::remove);
            context.history().event(new HistoryEvent.Revoked(process, group, member(), names(partitions), isLost));
        }
    }

    private static List<String> names(List<TopicPartition> partitions) {
        return partitions.stream().map(TopicPartition::toString).sorted().toList();
    }

    private void poll(TopicPartition partition) {
        Request request = new Request.Poll(group);
        long operation = context.history().invoked(process, request);
        switch (RawFetch.fetch(calls, partition, positions.getOrDefault(partition, 0L))) {
            case RawCalls.Outcome.Done<RawRead>(RawRead read) -> {
                boolean hasRecords = read.nextOffset() > positions.getOrDefault(partition, 0L);
                positions.put(partition, read.nextOffset());
                context.history()
                        .succeeded(process, operation, request, new Response.Polled(List.of(read.batch(partition))));
                if (hasRecords) {
                    commit(partition, read.nextOffset());
                }
            }
            case RawCalls.Outcome.Failed<RawRead>(FailedCall failure) ->
                context.history().unknown(process, operation, request, failure.reason());
        }
    }

    /** Sends the next stale commit, unless its partition has been assigned to this member again. */
    private void sendStaleCommit() {
        RawOffsets.CommitAttempt commit = staleCommits.poll();
        if (commit != null && !assigned.contains(commit.partition())) {
            staleCommits.addLast(commit);
            commit(commit);
        }
    }

    private void commit(TopicPartition partition, long offset) {
        commit(new RawOffsets.CommitAttempt(group, memberId, epoch, ++sequence, partition, offset));
    }

    private void commit(RawOffsets.CommitAttempt commit) {
        Map<String, Long> names = new HashMap<>();
        names.put(commit.partition().toString(), commit.offset());
        Request request = new Request.Commit(group, member(), names, false);
        long operation = context.history().invoked(process, request);
        FailedCall failure = RawOffsets.commit(calls, commit);
        if (failure == null) {
            context.history().succeeded(process, operation, request, new Response.Done());
        } else if (failure.isDefinite()) {
            context.history().rejected(process, operation, request, failure.reason());
        } else {
            context.history().unknown(process, operation, request, failure.reason());
        }
    }

    /** Disconnects without leaving the group. */
    @Override
    public void crash() {
        calls.close();
    }

    @Override
    public void close() {
        RawHeartbeat.leave(calls, group, memberId, epoch);
        calls.close();
    }
}
