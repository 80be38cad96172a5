package dev.balsa.bench.groups;

import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.core.RejectReason;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.runtime.GroupListener;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.LongAdder;

/** A no-op state machine that signals its first commit and counts role changes. */
final class IdleListener implements GroupListener {
    private final CountDownLatch ready;
    private final LongAdder roleChanges;
    private boolean isReady;

    IdleListener(CountDownLatch ready, LongAdder roleChanges) {
        this.ready = ready;
        this.roleChanges = roleChanges;
    }

    @Override
    public void onRoleChanged(RaftStatus status) {
        roleChanges.increment();
    }

    @Override
    public void onProposed(long token, long firstIndex, int term) {}

    @Override
    public void onRejected(long token, RejectReason reason) {}

    @Override
    public void onDurable(long durableIndex) {}

    @Override
    public void onCommitted(List<Entry> entries) {
        if (!isReady) {
            isReady = true;
            ready.countDown();
        }
    }

    @Override
    public void onTick(long nowNanos) {}

    /** Behaves like an unused partition. */
    @Override
    public boolean isIdle() {
        return true;
    }

    @Override
    public void onHalted(String reason) {
        throw new IllegalStateException("a replica halted: " + reason);
    }
}
