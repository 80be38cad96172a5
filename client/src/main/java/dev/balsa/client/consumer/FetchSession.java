package dev.balsa.client.consumer;

import dev.balsa.client.TopicPartition;
import dev.balsa.client.net.PartitionMessages;
import dev.balsa.proto.v1.FetchRequest;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the partitions that a broker is fetching for this consumer (KIP-227). A partition is a member only while the
 * broker has its current fetch offset: it leaves when that changes, and a later request adds it again. A request for
 * which the broker keeps no state is a session that ends with its first response.
 */
final class FetchSession {
    private static final int MAX_PARTITIONS = 20_000;

    /**
     * @param leaderEpoch the latest known one when the partition was added
     * @param sequence the request that added it
     */
    record Member(AssignedPartition partition, int leaderEpoch, long sequence) {}

    private final FetchRoute route;
    private final boolean standalone;
    private final Map<TopicPartition, Member> members = new LinkedHashMap<>();
    private final Set<TopicPartition> forgotten = new HashSet<>();
    private int id;
    private int epoch;
    private long sent;
    private long lastResponded;
    private boolean responseImminent;
    private boolean ended;

    private FetchSession(FetchRoute route, boolean standalone, int id) {
        this.route = route;
        this.standalone = standalone;
        this.id = id;
    }

    /** Returns a session of one request, which the broker is not asked to remember. */
    static FetchSession standalone(FetchRoute route) {
        return new FetchSession(route, true, 0);
    }

    /** @param previousId the session that the first request closes, or zero */
    static FetchSession incremental(FetchRoute route, int previousId) {
        return new FetchSession(route, false, previousId);
    }

    FetchRoute route() {
        return route;
    }

    /** Returns the session that the broker may hold, or zero. */
    int id() {
        return id;
    }

    /** Returns whether the broker has accepted the session, so that requests are incremental. */
    boolean isEstablished() {
        return lastResponded > 0 && !ended;
    }

    boolean isWaiting() {
        return lastResponded < sent;
    }

    boolean isEnded() {
        return ended;
    }

    /** Returns whether a request may follow now. One that follows a waiting request makes that one return. */
    boolean maySend() {
        return !isWaiting() || (isEstablished() && lastResponded == sent - 1 && !responseImminent);
    }

    boolean isEmpty() {
        return members.isEmpty();
    }

    /** Returns how many more partitions the broker accepts. */
    int room() {
        return MAX_PARTITIONS - members.size();
    }

    List<Member> members() {
        return List.copyOf(members.values());
    }

    /** Adds a partition that the next request lists. */
    void add(AssignedPartition partition, int leaderEpoch) {
        members.put(partition.partition(), new Member(partition, leaderEpoch, sent + 1));
        forgotten.remove(partition.partition());
        partition.session(this);
    }

    /** Removes a member. Responses in flight no longer apply to it. */
    void remove(AssignedPartition partition) {
        members.remove(partition.partition());
        forgotten.add(partition.partition());
        partition.session(null);
    }

    /** Makes the request the next one of this session, and returns its sequence number. */
    long stamp(FetchRequest.Builder request) {
        if (!standalone) {
            request.getSessionBuilder().setId(id).setEpoch(epoch);
            forgotten.forEach(
                    partition -> request.getSessionBuilder().addForgotten(PartitionMessages.toProto(partition)));
        }
        forgotten.clear();
        epoch = epoch == Integer.MAX_VALUE ? 1 : epoch + 1;
        responseImminent = false;
        return ++sent;
    }

    /** Returns the member that a result applies to, or null if its offset has changed since that request. */
    @Nullable
    Member find(TopicPartition partition, long sequence) {
        Member member = members.get(partition);
        return member != null && member.sequence() <= sequence ? member : null;
    }

    /** @param advanced whether the response has moved the fetch offset of a member */
    void onResponse(long sequence, int sessionId, boolean advanced) {
        lastResponded = Math.max(lastResponded, sequence);
        // A later request still has the old offset and gets the same records. If it were superseded in turn, every
        // record of a busy session would be transferred twice.
        responseImminent |= advanced && isWaiting();
        id = sessionId;
        if (sessionId == 0) {
            end();
        }
    }

    /** Releases the members, which a full request then lists again. */
    void end() {
        ended = true;
        members.values().forEach(member -> member.partition().session(null));
        members.clear();
        forgotten.clear();
    }
}
