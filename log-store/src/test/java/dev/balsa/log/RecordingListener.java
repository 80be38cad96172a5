package dev.balsa.log;

import dev.balsa.raft.log.SnapshotMetadata;
import dev.balsa.raft.runtime.GroupLog;
import dev.balsa.raft.runtime.WriterListener;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;

/** Records a store's callbacks. */
public final class RecordingListener implements WriterListener {
    final List<Long> tickets = new CopyOnWriteArrayList<>();
    final Map<GroupLog, Long> stored = new ConcurrentHashMap<>();
    final Map<GroupLog, SnapshotMetadata> starts = new ConcurrentHashMap<>();
    final List<String> failures = new CopyOnWriteArrayList<>();
    final List<GroupLog> failedCopies = new CopyOnWriteArrayList<>();
    volatile long copiedIndex;
    public volatile long durableTicket;

    @Override
    public void onDurable(long ticket) {
        tickets.add(ticket);
        durableTicket = ticket;
    }

    @Override
    public void onCopied(GroupLog log, long index) {
        copiedIndex = index;
    }

    @Override
    public void onCopyFailed(GroupLog log) {
        failedCopies.add(log);
    }

    @Override
    public void onStored(GroupLog log, long index) {
        stored.put(log, index);
    }

    @Override
    public void onFailed(String cause) {
        failures.add(cause);
    }

    @Override
    public void onLogStartAdvanced(GroupLog log, SnapshotMetadata snapshot) {
        starts.put(log, snapshot);
    }
}
