package dev.balsa.raft.runtime;

import dev.balsa.raft.deferral.BatchTrigger;
import dev.balsa.raft.deferral.DeferralListener;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;

/** Counts the deferred appends that one event loop has sent. Thread-safe. */
final class DeferralCounts implements DeferralListener {
    private final AtomicLong appends = new AtomicLong();
    private final Map<BatchTrigger, AtomicLong> batches = new EnumMap<>(BatchTrigger.class);

    DeferralCounts() {
        for (BatchTrigger trigger : BatchTrigger.values()) {
            batches.put(trigger, new AtomicLong());
        }
    }

    @Override
    public void onBatchSent(BatchTrigger trigger, int size) {
        appends.addAndGet(size);
        Objects.requireNonNull(batches.get(trigger)).incrementAndGet();
    }

    long appends() {
        return appends.get();
    }

    long batches(BatchTrigger trigger) {
        return Objects.requireNonNull(batches.get(trigger)).get();
    }
}
