package dev.balsa.raft.membership;

import dev.balsa.raft.ReplicaId;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.function.ToLongFunction;

/**
 * The members of a group. Voters count toward elections and commits; learners only replicate. A replica that has not
 * learned its group's members has an empty configuration and never campaigns.
 *
 * <p>A broker can delete its log of a group and later create another, after a move or a rebuild. Each of these logs has
 * its own id, and a vote belongs to one of them. A later log therefore counts in no configuration from before it.
 *
 * @param voterLogIds the id of each voter's log, in the order of the voters
 */
public record Configuration(List<ReplicaId> voters, List<ReplicaId> learners, List<Long> voterLogIds) {
    /** The id of the logs with which a group is created. The id of any later log is random. */
    public static final long INITIAL_LOG_ID = 0;

    public static final Configuration EMPTY = new Configuration(List.of(), List.of());

    /** Far above any real group size. Bounds the cost of validating a peer's input. */
    public static final int MAX_MEMBERS = 64;

    private static final int BYTES_PER_REPLICA = 4 + 16;

    public Configuration {
        voters = List.copyOf(voters);
        learners = List.copyOf(learners);
        voterLogIds = List.copyOf(voterLogIds);
        if (voterLogIds.size() != voters.size()) {
            throw new IllegalArgumentException(voters.size() + " voters have " + voterLogIds.size() + " log ids");
        }
        if (voters.size() + learners.size() > MAX_MEMBERS) {
            throw new IllegalArgumentException(
                    "a group has at most " + MAX_MEMBERS + " members, not " + (voters.size() + learners.size()));
        }
        requireDistinct(voters, learners);
    }

    /** Creates a group's first configuration, or a proposed one, whose log ids the leader fills in. */
    public Configuration(List<ReplicaId> voters, List<ReplicaId> learners) {
        this(voters, learners, Collections.nCopies(voters.size(), INITIAL_LOG_ID));
    }

    /** A duplicate voter would be counted twice. */
    private static void requireDistinct(List<ReplicaId> voters, List<ReplicaId> learners) {
        List<ReplicaId> members = new ArrayList<>(voters);
        members.addAll(learners);
        for (int i = 0; i < members.size(); i++) {
            if (members.indexOf(members.get(i)) < i) {
                throw new IllegalArgumentException("replica " + members.get(i) + " is listed twice");
            }
        }
    }

    public static Configuration ofVoters(List<ReplicaId> voters) {
        return new Configuration(voters, List.of());
    }

    /** Whether some log of this replica is a voter. It may be one that the replica has since lost. */
    public boolean isVoter(ReplicaId replica) {
        return voters.contains(replica);
    }

    /** Whether exactly this log of the replica is a voter. */
    public boolean isVoter(ReplicaId replica, long logId) {
        int position = voters.indexOf(replica);
        return position >= 0 && voterLogIds.get(position) == logId;
    }

    /** @throws IndexOutOfBoundsException if the replica is no voter */
    public long logIdOf(ReplicaId voter) {
        return voterLogIds.get(voters.indexOf(voter));
    }

    /** Returns the same members, with these ids for the voters' logs. */
    public Configuration withLogIds(ToLongFunction<ReplicaId> logIdOfVoter) {
        return new Configuration(
                voters, learners, voters.stream().map(logIdOfVoter::applyAsLong).toList());
    }

    public boolean isMember(ReplicaId replica) {
        return voters.contains(replica) || learners.contains(replica);
    }

    /**
     * Big-endian: count and replicas of the voters, then of the learners, then the log id of each voter. A replica is
     * broker id and incarnation.
     */
    public byte[] encode() {
        ByteBuffer out = ByteBuffer.allocate(
                8 + (voters.size() + learners.size()) * BYTES_PER_REPLICA + voters.size() * Long.BYTES);
        writeReplicas(out, voters);
        writeReplicas(out, learners);
        voterLogIds.forEach(out::putLong);
        return out.array();
    }

    /** @throws IllegalArgumentException if the bytes are malformed or list a replica twice */
    public static Configuration decode(ByteBuffer in) {
        List<ReplicaId> voters = readReplicas(in);
        List<ReplicaId> learners = readReplicas(in);
        if (in.remaining() != voters.size() * Long.BYTES) {
            throw new IllegalArgumentException(
                    "configuration has " + in.remaining() + " bytes for the log ids of " + voters.size() + " voters");
        }
        List<Long> logIds = new ArrayList<>(voters.size());
        while (in.hasRemaining()) {
            logIds.add(in.getLong());
        }
        return new Configuration(voters, learners, logIds);
    }

    private static void writeReplicas(ByteBuffer out, List<ReplicaId> replicas) {
        out.putInt(replicas.size());
        for (ReplicaId replica : replicas) {
            out.putInt(replica.brokerId());
            out.putLong(replica.incarnation().getMostSignificantBits());
            out.putLong(replica.incarnation().getLeastSignificantBits());
        }
    }

    private static List<ReplicaId> readReplicas(ByteBuffer in) {
        if (in.remaining() < 4) {
            throw new IllegalArgumentException("configuration is truncated");
        }
        int count = in.getInt();
        // Validate the untrusted count before allocating.
        if (count < 0 || count > in.remaining() / BYTES_PER_REPLICA) {
            throw new IllegalArgumentException(
                    "configuration declares " + count + " replicas in " + in.remaining() + " bytes");
        }
        List<ReplicaId> replicas = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            replicas.add(new ReplicaId(in.getInt(), new UUID(in.getLong(), in.getLong())));
        }
        return replicas;
    }
}
