package dev.balsa.simulation.cluster;

import dev.balsa.raft.core.Input;
import dev.balsa.raft.message.RaftMessage;
import dev.balsa.simulation.engine.Randomness;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Samples sent messages by link and type, so that stale ones can be replayed. */
final class MessageSampler {
    private static final int KINDS = 20;
    private static final int SAMPLE = 8;
    /** Probability that a message replaces a sampled one. Low, so that old messages survive. */
    private static final double SAMPLE_RATE = 0.2;

    private final Randomness random;
    private final int nodes;
    private final Input.@Nullable Received[] sample;

    MessageSampler(Randomness random, int nodes) {
        this.random = random;
        this.nodes = nodes;
        this.sample = new Input.@Nullable Received[nodes * nodes * KINDS * SAMPLE];
    }

    /** Returns an earlier message of the same type on this link, or null. May add this one to the sample. */
    Input.@Nullable Received sampleEarlier(int from, int to, Input.Received message) {
        int begin = ((from * nodes + to) * KINDS + kind(message.message())) * SAMPLE;
        int at = begin + random.between(0, SAMPLE - 1);
        Input.Received earlier = sample[at];
        if (earlier == null || random.chance(SAMPLE_RATE)) {
            sample[at] = message;
        }
        return earlier;
    }

    /** Drops a node's samples when its replica id changes, so that they are not attributed to the new replica. */
    void forget(int node) {
        for (int other = 0; other < nodes; other++) {
            forget(node, other);
            forget(other, node);
        }
    }

    private void forget(int from, int to) {
        int begin = (from * nodes + to) * KINDS * SAMPLE;
        Arrays.fill(sample, begin, begin + KINDS * SAMPLE, null);
    }

    private static int kind(RaftMessage message) {
        return switch (message) {
            case RaftMessage.PreVoteRequest m -> 0;
            case RaftMessage.PreVoteResponse m -> 1;
            case RaftMessage.RequestVote m -> 2;
            case RaftMessage.VoteResponse m -> 3;
            case RaftMessage.AppendEntries m -> 4;
            case RaftMessage.AppendAccepted m -> 5;
            case RaftMessage.AppendRejected m -> 6;
            case RaftMessage.Heartbeat m -> 7;
            case RaftMessage.HeartbeatResponse m -> 8;
            case RaftMessage.ObserverHello m -> 9;
            case RaftMessage.TimeoutNow m -> 10;
            case RaftMessage.InstallSnapshot m -> 11;
            case RaftMessage.SnapshotProgress m -> 12;
            case RaftMessage.LeaderHint m -> 13;
            case RaftMessage.JoinSession m -> 14;
            case RaftMessage.JoinSessionResponse m -> 15;
            case RaftMessage.Wake m -> 16;
            case RaftMessage.WakeAck m -> 17;
            case RaftMessage.Ping m -> 18;
            case RaftMessage.Pong m -> 19;
        };
    }
}
