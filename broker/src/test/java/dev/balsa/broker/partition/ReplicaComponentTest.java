package dev.balsa.broker.partition;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.partition.common.PartitionSettings;
import dev.balsa.broker.partition.produce.Acks;
import dev.balsa.broker.partition.state.SavedState;
import dev.balsa.broker.partition.state.StateRow;
import dev.balsa.broker.partition.state.StateSection;
import dev.balsa.broker.replication.store.StateKeys;
import dev.balsa.broker.testing.Batches;
import dev.balsa.broker.testing.MemoryPartitionStates;
import dev.balsa.broker.testing.ReplicaFixture;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryKind;
import dev.balsa.raft.runtime.NextTick;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** A feature that the core does not know joins a replica through the extension points alone. */
class ReplicaComponentTest {
    /** Counts the data entries in the partition's state, and records the callbacks of its component. */
    private static final class Counter implements PartitionFeature, StateSection, ReplicaComponent {
        final List<String> events = new ArrayList<>();
        final int tag;
        long count;
        boolean yields;
        NextTick next = NextTick.NEVER;

        Counter(int tag) {
            this.tag = tag;
        }

        @Override
        public Optional<StateSection> newSection() {
            return Optional.of(this);
        }

        @Override
        public ReplicaComponent newComponent(ReplicaContext replica) {
            return this;
        }

        @Override
        public void apply(Entry entry) {
            count += entry.kind() == EntryKind.DATA ? 1 : 0;
        }

        @Override
        public boolean hasChanges() {
            return false;
        }

        @Override
        public List<StateRow> takeChanges() {
            return capture();
        }

        @Override
        public List<StateRow> capture() {
            return List.of(StateRow.of(tag, 0, StateKeys.value(count)));
        }

        @Override
        public List<StateRow> captureTruncated(Truncation truncation) {
            return capture();
        }

        @Override
        public void restore(SavedState saved) {
            count = saved.table(tag)
                    .mapToLong(row -> ByteBuffer.wrap(row.value()).getLong())
                    .sum();
        }

        @Override
        public void onBecomeLeader() {
            events.add("leads");
        }

        @Override
        public void onLeadershipLost() {
            events.add("lost");
        }

        @Override
        public void onCommitted(Entry entry) {
            events.add(entry.kind() + " " + count);
        }

        @Override
        public void onHalt() {
            events.add("halt");
        }

        @Override
        public NextTick tick(long nowNanos) {
            return next;
        }

        @Override
        public boolean yieldsLeadership() {
            return yields;
        }
    }

    private final MemoryPartitionStates states = new MemoryPartitionStates();
    private final Counter first = new Counter(100);
    private final Counter second = new Counter(101);
    private final ReplicaFixture fixture = start(first, second);

    private ReplicaFixture start(PartitionFeature... features) {
        return new ReplicaFixture(PartitionSettings.DEFAULT, states, List.of(), ReplicaFixture.budgets(), features);
    }

    @Test
    void componentSeesEntriesAfterItsSectionWhichSurvivesARestart() {
        fixture.group.leadReady(1);
        fixture.produce(Batches.plain("one"), Acks.QUORUM);
        fixture.group.commitAll();
        fixture.replicas.stop(fixture.replica.group(), () -> {});
        fixture.group.run();
        assertEquals(List.of("leads", "NOOP 0", "DATA 1", "lost", "halt"), first.events.subList(0, 5));

        Counter restarted = new Counter(100);
        ReplicaFixture next = start(restarted);
        assertEquals(1, restarted.count);
        next.replica.listener().onCommitted(fixture.group.entries());
        assertEquals(1, restarted.count, "the state skips the entries that it reflects");
    }

    @Test
    void replicaYieldsLeadershipUntilNoComponentAsksForIt() {
        first.yields = true;
        second.yields = true;
        assertTrue(yieldsAfterTick());
        second.yields = false;
        assertTrue(yieldsAfterTick(), "one component must not withdraw the request of another");
        first.yields = false;
        assertFalse(yieldsAfterTick());
    }

    @Test
    void replicaWakesForTheEarliestComponent() {
        first.next = new NextTick(7, /* isIdle= */ false, /* isPolled= */ false);
        second.next = new NextTick(9, /* isIdle= */ true, /* isPolled= */ true);
        fixture.group.tick(fixture.clock);
        assertEquals(new NextTick(7, false, true), fixture.replica.listener().nextTick(fixture.clock.nanos()));
    }

    private boolean yieldsAfterTick() {
        fixture.group.tick(fixture.clock);
        return fixture.log.yieldsLeadership;
    }
}
