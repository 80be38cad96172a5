package dev.balsa.raft.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.core.Input;
import dev.balsa.raft.core.RaftSettings;
import dev.balsa.raft.core.RejectReason;
import dev.balsa.raft.log.DiskState;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryKind;
import dev.balsa.raft.message.RaftMessage;
import dev.balsa.raft.runtime.TestCluster.Broker;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests what a write to a quiescent group costs, and that its listeners still get the ticks that they ask for. */
class PlainWritesTest {
    private static final RaftGroupId GROUP = new RaftGroupId(1);

    private final TestCluster cluster = new TestCluster(1, 3, HostSettings.DEFAULT, RaftSettings.DEFAULT);
    private final Broker leader = cluster.brokers.getFirst();
    private long token;

    @BeforeEach
    void fallAsleep() {
        cluster.usesSessions = true;
        cluster.preferredLeader = leader.id;
        cluster.createGroups(1);
        cluster.brokers.forEach(cluster::boot);
        for (TestListener listener : listeners()) {
            listener.isPolled = false;
            listener.nanosToTickAfterWrite = Long.MAX_VALUE;
        }
        cluster.run(2_000);
        write(1_000);
        write(1_000);
        listeners().forEach(listener -> listener.ticks = 0);
        cluster.brokers.forEach(broker -> broker.sent.clear());
    }

    private List<TestListener> listeners() {
        return cluster.brokers.stream().map(broker -> broker.listener(GROUP)).toList();
    }

    private List<Integer> ticks() {
        return listeners().stream().map(listener -> listener.ticks).toList();
    }

    private void write(int thenRunMs) {
        RaftGroup group = leader.listener(GROUP).group;
        long next = ++token;
        assertTrue(group.offerWrite(1, () -> group.propose(next, List.of(new TestEntries.Text("record")))));
        cluster.run(thenRunMs);
    }

    @Test
    void writeCostsFourMessagesAndNoTick() {
        for (int i = 0; i < 50; i++) {
            write(333);
        }
        assertEquals(List.of(0, 0, 0), ticks());
        listeners().forEach(listener -> assertEquals(52, listener.texts().size()));
        assertEquals(
                4 * 50,
                cluster.brokers.stream()
                        .flatMap(broker -> broker.sent.stream())
                        .flatMap(frame -> frame.messages().stream())
                        .filter(sent -> !(sent.message() instanceof RaftMessage.Liveness))
                        .count());
        cluster.brokers.forEach(broker -> assertEquals(0, broker.running().awakeReplicas()));
    }

    @Test
    void listenerIsTickedAtTheDeadlineOfItsLastWrite() {
        listeners().forEach(listener -> listener.nanosToTickAfterWrite = 1_000 * TestCluster.MS);
        write(500);
        write(950);
        assertEquals(List.of(0, 0, 0), ticks());
        cluster.run(5_000);
        assertEquals(List.of(1, 1, 1), ticks());
    }

    @Test
    void writeDoesNotPostponeOtherDeadlines() {
        TestListener listener = leader.listener(GROUP);
        listener.sleepNanos = 1_000 * TestCluster.MS;
        listener.group.execute(() -> {});
        for (int i = 0; i < 11; i++) {
            write(100);
        }
        assertEquals(2, listener.ticks);
    }

    @Test
    void writeNoticesAChangeOfTheDisk() {
        leader.store.log(GROUP).setDiskState(new DiskState(DiskState.Capacity.CONGESTED, false, false, false));
        write(100);
        write(100);
        assertEquals(RejectReason.OVERLOADED, leader.listener(GROUP).rejected.get(token));
    }

    @Test
    void storingAControlEntryAndItsSuccessorIsNoPlainWrite() {
        PlainWrites writes = new PlainWrites();
        assertFalse(writes.includes(new Input.Stored(1, 0)));
        assertTrue(writes.includesCommitOf(List.of(entry(2, EntryKind.DATA))));
        assertTrue(writes.includes(new Input.Stored(2, 0)));
        assertFalse(writes.includesCommitOf(List.of(entry(3, EntryKind.NOOP), entry(4, EntryKind.DATA))));
        assertFalse(writes.includes(new Input.Stored(3, 0)));
        assertFalse(writes.includes(new Input.Stored(4, 0)));
        assertTrue(writes.includes(new Input.Stored(5, 0)));
    }

    private static Entry entry(long index, EntryKind kind) {
        return new Entry(index, 1, kind, new byte[0], null);
    }
}
