package dev.balsa.raft.membership;

import dev.balsa.raft.ReplicaId;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/**
 * The members of a group. Voters count toward elections and commits; learners only replicate. A replica that has not
 * learned its group's members has an empty configuration and never campaigns.
 */
public record Configuration(List<ReplicaId> voters, List<ReplicaId> learners) {
    public static final Configuration EMPTY = new Configuration(List.of(), List.of());

    /** Far above any real group size. Bounds the cost of validating a peer's input. */
    public static final int MAX_MEMBERS = 64;

    private static final int BYTES_PER_REPLICA = 4 + 16;

    public Configuration {
        voters = List.copyOf(voters);
        learners = List.copyOf(learners);
        if (voters.size() + learners.size() > MAX_MEMBERS) {
            throw new IllegalArgumentException(
                    "a group has at most " + MAX_MEMBERS + " members, not " + (voters.size() + learners.size()));
        }
        requireDistinct(voters, learners);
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

    public boolean isVoter(ReplicaId replica) {
        return voters.contains(replica);
    }

    public boolean isMember(ReplicaId replica) {
        return voters.contains(replica) || learners.contains(replica);
    }

    /** Big-endian: count and replicas of the voters, then of the learners; a replica is broker id and incarnation. */
    public byte[] encode() {
        ByteBuffer out = ByteBuffer.allocate(8 + (voters.size() + learners.size()) * BYTES_PER_REPLICA);
        writeReplicas(out, voters);
        writeReplicas(out, learners);
        return out.array();
    }

    /** @throws IllegalArgumentException if the bytes are malformed or list a replica twice */
    public static Configuration decode(ByteBuffer in) {
        Configuration decoded = new Configuration(readReplicas(in), readReplicas(in));
        if (in.hasRemaining()) {
            throw new IllegalArgumentException("configuration has " + in.remaining() + " trailing bytes");
        }
        return decoded;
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
