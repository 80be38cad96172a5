package dev.balsa.chaos.simulated;

import dev.balsa.raft.message.RaftMessage;
import dev.balsa.raft.runtime.GroupMessage;
import dev.balsa.raft.runtime.PeerListener;
import dev.balsa.raft.runtime.PeerTransport;
import java.util.List;

/** The CPU time of a broker's work on one whole core. These are orders of magnitude, and predict no benchmark. */
final class CpuCosts {
    static final long TASK_NANOS = 1_000;
    static final long JOURNAL_WRITE_NANOS = 30_000;

    private static final long NETWORK_MESSAGE_NANOS = 10_000;
    private static final long BYTE_NANOS = 3;
    private static final long RAFT_MESSAGE_NANOS = 5_000;
    private static final long ENTRY_NANOS = 30_000;

    /** A vote also changes a role and writes the replica's state. */
    private static final long VOTE_NANOS = 50_000;

    private CpuCosts() {}

    /** Returns the cost of sending or receiving a request, a response or a frame of Raft messages. */
    static long ofNetworkMessage(int sizeBytes) {
        return NETWORK_MESSAGE_NANOS + BYTE_NANOS * sizeBytes;
    }

    private static long of(List<GroupMessage> messages) {
        long nanos = 0;
        for (GroupMessage each : messages) {
            nanos += switch (each.message()) {
                case RaftMessage.AppendEntries append ->
                    RAFT_MESSAGE_NANOS + ENTRY_NANOS * append.entries().size();
                case RaftMessage.RequestVote _, RaftMessage.VoteResponse _ -> VOTE_NANOS;
                default -> RAFT_MESSAGE_NANOS;
            };
        }
        return nanos;
    }

    /** Charges the event loop for the Raft messages that it sends. */
    record Sending(PeerTransport transport, SimulatedCpu cpu) implements PeerTransport {
        @Override
        public void send(int brokerId, List<GroupMessage> messages) {
            cpu.charge(of(messages));
            transport.send(brokerId, messages);
        }

        @Override
        public void close() {
            transport.close();
        }
    }

    /** Charges the event loop for the Raft messages that it has processed. */
    record Receiving(PeerListener host, SimulatedCpu cpu) implements PeerListener {
        @Override
        public void onMessages(List<GroupMessage> messages) {
            onMessages(messages, () -> {});
        }

        @Override
        public void onMessages(List<GroupMessage> messages, Runnable onProcessed) {
            long nanos = of(messages);
            host.onMessages(messages, () -> {
                cpu.charge(nanos);
                onProcessed.run();
            });
        }

        @Override
        public void onUnreachable(int brokerId) {
            host.onUnreachable(brokerId);
        }

        @Override
        public void onConnectionRefused(int brokerId) {
            host.onConnectionRefused(brokerId);
        }
    }
}
