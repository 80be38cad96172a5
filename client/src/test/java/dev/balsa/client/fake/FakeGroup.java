package dev.balsa.client.fake;

import dev.balsa.client.TopicPartition;
import dev.balsa.proto.v1.CommitOffsetsRequest;
import dev.balsa.proto.v1.GroupHeartbeatRequest;
import dev.balsa.proto.v1.GroupHeartbeatResponse;
import dev.balsa.proto.v1.GroupPartitions;
import dev.balsa.proto.v1.GroupPartitionsList;
import dev.balsa.proto.v1.Reason;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The fake cluster's only group. Assigns round-robin, moves a partition only after its revocation is acknowledged, and
 * accepts commits only from owners. Guarded by the cluster's lock.
 */
public final class FakeGroup {
    static final class Member {
        final String id;
        final String instanceId;
        final GroupHeartbeatRequest joined;
        long epoch;
        final Set<TopicPartition> assigned = new TreeSet<>();
        final Set<TopicPartition> revoking = new TreeSet<>();
        Set<String> topics = Set.of();

        Member(GroupHeartbeatRequest request) {
            this.id = request.getMemberId();
            this.instanceId = request.getInstanceId();
            this.joined = request;
        }
    }

    private final FakeCluster cluster;
    private final Map<String, Member> members = new LinkedHashMap<>();
    private final Map<TopicPartition, Long> committed = new TreeMap<>();
    private final Map<TopicPartition, String> metadata = new HashMap<>();
    private final Set<String> fencedMembers = new HashSet<>();
    private final List<String> causes = new ArrayList<>();
    int coordinatorId = 1;
    int coordinatorEpoch = 1;
    final List<CommitOffsetsRequest> commits = new ArrayList<>();
    private final Map<TopicPartition, CommitOffsetsRequest> lastCommits = new HashMap<>();
    boolean silent;
    int heartbeatsToEvict;

    @Nullable
    Reason joinError;

    final List<Reason> commitFailures = new ArrayList<>();
    private long lastEpoch = 1;

    FakeGroup(FakeCluster cluster) {
        this.cluster = cluster;
    }

    @Nullable
    Member member(String id) {
        return members.get(id);
    }

    boolean isFenced(String id) {
        return fencedMembers.contains(id);
    }

    boolean hasMembers() {
        return !members.isEmpty();
    }

    Member join(GroupHeartbeatRequest request) {
        Member member = new Member(request);
        Member same = members.values().stream()
                .filter(other -> !other.instanceId.isEmpty() && other.instanceId.equals(request.getInstanceId()))
                .findAny()
                .orElse(null);
        Member again = members.remove(request.getMemberId());
        Member before = same != null ? same : again;
        if (before != null) {
            members.remove(before.id);
            if (!before.id.equals(member.id)) {
                fencedMembers.add(before.id);
            }
            member.assigned.addAll(before.assigned);
        }
        member.epoch = ++lastEpoch;
        members.put(member.id, member);
        subscribe(member, request);
        return member;
    }

    void subscribe(Member member, GroupHeartbeatRequest request) {
        Set<String> topics = new TreeSet<>(request.getSubscription().getTopicsList());
        String pattern = request.getSubscription().getTopicPattern();
        cluster.topicNames().stream()
                .filter(topic -> !pattern.isEmpty() && topic.matches(pattern))
                .forEach(topics::add);
        member.topics = topics;
        rebalance();
    }

    void confirm(Member member, long epoch) {
        if (epoch == member.epoch && !member.revoking.isEmpty()) {
            member.revoking.clear();
            rebalance();
        }
    }

    void leave(String memberId, String cause, boolean keep) {
        causes.add(cause);
        if (!keep && members.remove(memberId) != null) {
            rebalance();
        }
    }

    /** Computes a round-robin target assignment and assigns the partitions that have no owner. */
    void rebalance() {
        Map<TopicPartition, Member> target = new TreeMap<>();
        int rotation = 0;
        for (String topic : cluster.topicNames()) {
            List<Member> readers = members.values().stream()
                    .filter(m -> m.topics.contains(topic))
                    .toList();
            for (int i = 0; !readers.isEmpty() && cluster.find(topic, i) != null; i++) {
                target.put(new TopicPartition(topic, i), readers.get(rotation++ % readers.size()));
            }
        }
        for (Member member : members.values()) {
            Set<TopicPartition> revoked = new TreeSet<>(member.assigned);
            revoked.removeIf(partition -> member.equals(target.get(partition)));
            if (!revoked.isEmpty()) {
                member.assigned.removeAll(revoked);
                member.revoking.addAll(revoked);
                member.epoch = ++lastEpoch;
            }
        }
        target.forEach((partition, member) -> {
            boolean free = members.values().stream()
                    .noneMatch(other -> other.assigned.contains(partition) || other.revoking.contains(partition));
            if (free) {
                member.assigned.add(partition);
                member.epoch = ++lastEpoch;
            }
        });
        cluster.notifyAll();
    }

    GroupHeartbeatResponse response(Member member) {
        Map<String, GroupPartitions.Builder> byTopic = new TreeMap<>();
        member.assigned.forEach(partition -> byTopic.computeIfAbsent(
                        partition.topic(),
                        topic -> GroupPartitions.newBuilder().setTopic(topic).setTopicId(cluster.topicId(topic)))
                .addPartitions(partition.partition()));
        GroupPartitionsList.Builder list = GroupPartitionsList.newBuilder();
        byTopic.values().forEach(list::addTopics);
        return GroupHeartbeatResponse.newBuilder()
                .setMemberEpoch(member.epoch)
                .setAssignment(list)
                .setSessionTimeoutMs(member.joined.getSessionTimeoutMs())
                .setHeartbeatIntervalMs(member.joined.getHeartbeatIntervalMs())
                .build();
    }

    boolean owns(Member member, TopicPartition partition) {
        return member.assigned.contains(partition) || member.revoking.contains(partition);
    }

    void commit(TopicPartition partition, long offset, String text) {
        committed.put(partition, offset);
        metadata.put(partition, text);
    }

    @Nullable
    Long committed(TopicPartition partition) {
        return committed.get(partition);
    }

    void forgetOffsets(String topic) {
        committed.keySet().removeIf(partition -> partition.topic().equals(topic));
    }

    String metadata(TopicPartition partition) {
        return metadata.getOrDefault(partition, "");
    }

    /** Controls and accessors for tests. */
    public Map<TopicPartition, Long> committed() {
        synchronized (cluster) {
            return Map.copyOf(committed);
        }
    }

    public void commitFromOutside(TopicPartition partition, long offset) {
        synchronized (cluster) {
            committed.put(partition, offset);
        }
    }

    public int commits() {
        synchronized (cluster) {
            return commits.size();
        }
    }

    /** Returns the commit requests that were not rejected, oldest first. */
    public List<CommitOffsetsRequest> commitRequests() {
        synchronized (cluster) {
            return List.copyOf(commits);
        }
    }

    /** Makes this the partition's last commit, unless that is a later one of the same client. */
    boolean isInOrder(TopicPartition partition, CommitOffsetsRequest request) {
        CommitOffsetsRequest last = lastCommits.get(partition);
        if (last != null
                && last.getCommitterId() == request.getCommitterId()
                && last.getCommitSequence() > request.getCommitSequence()) {
            return false;
        }
        lastCommits.put(partition, request);
        return true;
    }

    public int memberCount() {
        synchronized (cluster) {
            return members.size();
        }
    }

    public List<String> leaveCauses() {
        synchronized (cluster) {
            return List.copyOf(causes);
        }
    }

    /** Returns the first member's join request. */
    public GroupHeartbeatRequest firstJoin() {
        synchronized (cluster) {
            return members.values().iterator().next().joined;
        }
    }

    /** The next commits fail with these reasons, one each. */
    public void failCommits(Reason... reasons) {
        synchronized (cluster) {
            commitFailures.addAll(List.of(reasons));
        }
    }

    /** Returns the number of injected failures not yet triggered. */
    public int failuresLeft() {
        synchronized (cluster) {
            return commitFailures.size();
        }
    }

    public void clearCommitFailures() {
        synchronized (cluster) {
            commitFailures.clear();
        }
    }

    /** Rejects all joins with this reason. */
    public void rejectJoins(Reason reason) {
        synchronized (cluster) {
            joinError = reason;
        }
    }

    /** Removes all members, as if their sessions were over. */
    public void expireAll() {
        synchronized (cluster) {
            members.clear();
            cluster.notifyAll();
        }
    }

    /** Ends so many heartbeats with {@code THROTTLED}, after their wait. */
    public void evictHeartbeats(int count) {
        synchronized (cluster) {
            heartbeatsToEvict = count;
        }
    }

    public int heartbeatsToEvict() {
        synchronized (cluster) {
            return heartbeatsToEvict;
        }
    }

    /** Enables or disables the dropping of heartbeat responses. */
    public void silent(boolean now) {
        synchronized (cluster) {
            silent = now;
            cluster.notifyAll();
        }
    }

    /** Another broker is the coordinator, in a new term; members and offsets stay. */
    public void moveCoordinator(int brokerId) {
        synchronized (cluster) {
            coordinatorId = brokerId;
            coordinatorEpoch++;
            cluster.notifyAll();
        }
    }
}
