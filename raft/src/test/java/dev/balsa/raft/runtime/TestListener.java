package dev.balsa.raft.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.core.RejectReason;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.SnapshotMetadata;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Records callbacks and checks that entries are delivered in order, exactly once. */
final class TestListener implements GroupListener {
    final RaftGroup group;
    final List<String> calls = new ArrayList<>();
    final List<Entry> committed = new ArrayList<>();
    final @Nullable TestSnapshots snapshots;
    final Map<Long, Long> proposed = new TreeMap<>();
    final Map<Long, RejectReason> rejected = new TreeMap<>();

    @Nullable
    RaftStatus lastRole;

    @Nullable
    String haltReason;

    long appliedIndex;
    long durableIndex;
    int ticks;
    boolean rejectsSnapshots;
    long sleepNanos = Long.MAX_VALUE;
    long nanosToTickAfterWrite;
    boolean isIdle;
    boolean isPolled = true;
    boolean hasWaitingClients;
    boolean usesSessions;
    boolean isPaced = true;
    Runnable onCommitted = () -> {};

    TestListener(RaftGroup group, long appliedIndex) {
        this(group, appliedIndex, null);
    }

    /** @param snapshots null if there is no state beyond the log */
    TestListener(RaftGroup group, long appliedIndex, @Nullable TestSnapshots snapshots) {
        this.group = group;
        this.appliedIndex = appliedIndex;
        this.snapshots = snapshots;
        if (snapshots != null) {
            snapshots.attach(this);
        }
    }

    @Override
    public void onSnapshotInstalled(SnapshotMetadata snapshot) {
        if (rejectsSnapshots) {
            GroupListener.super.onSnapshotInstalled(snapshot);
        }
        appliedIndex = snapshot.id().index();
        committed.clear();
        calls.add("installed " + snapshot.id());
    }

    @Override
    public @Nullable GroupSnapshots snapshots() {
        return snapshots;
    }

    @Override
    public void onRoleChanged(RaftStatus status) {
        lastRole = status;
        calls.add("role " + status.role() + " " + status.term());
    }

    @Override
    public void onProposed(long token, long firstIndex, int term) {
        proposed.put(token, firstIndex);
        calls.add("proposed " + token);
    }

    @Override
    public void onRejected(long token, RejectReason reason) {
        rejected.put(token, reason);
        calls.add("rejected " + token + " " + reason);
    }

    @Override
    public void onDurable(long index) {
        durableIndex = index;
    }

    @Override
    public void onCommitted(List<Entry> entries) {
        for (Entry entry : entries) {
            assertEquals(appliedIndex + 1, entry.index(), "committed entries come in order and once");
            appliedIndex = entry.index();
            committed.add(entry);
            calls.add("committed " + entry.index());
        }
        onCommitted.run();
    }

    @Override
    public void onTick(long nowNanos) {
        ticks++;
    }

    @Override
    public boolean usesSessions() {
        return usesSessions;
    }

    @Override
    public NextTick nextTick(long nowNanos) {
        return new NextTick(sleepNanos, isIdle, isPolled);
    }

    @Override
    public long nanosToTickAfterWrite(long nowNanos) {
        return nanosToTickAfterWrite;
    }

    @Override
    public boolean hasWaitingClients() {
        return hasWaitingClients;
    }

    @Override
    public boolean isPaced() {
        return isPaced;
    }

    @Override
    public void onHalted(String reason) {
        haltReason = reason;
        calls.add("halted");
    }

    /** The state: the snapshot's texts followed by those committed since. */
    List<String> texts() {
        List<String> texts = new ArrayList<>(snapshots == null ? List.of() : snapshots.base());
        committed.stream()
                .filter(entry -> entry.kind().isClientLoad())
                .map(TestEntries::text)
                .forEach(texts::add);
        return texts;
    }
}
