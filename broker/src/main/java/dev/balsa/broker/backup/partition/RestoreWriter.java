package dev.balsa.broker.backup.partition;

import dev.balsa.raft.core.Persist;
import dev.balsa.raft.runtime.GroupLog;
import dev.balsa.raft.runtime.LogJournal;
import dev.balsa.raft.runtime.LogWriter;
import dev.balsa.raft.runtime.WriterListener;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.Executor;

/** Appends committed entries to the logs of one journal whose Raft groups are not running. Worker thread only. */
final class RestoreWriter {
    private final LogWriter writer;
    private final NavigableMap<Long, Runnable> byTicket = new TreeMap<>();

    RestoreWriter(LogJournal journal, Executor worker) {
        this.writer = journal.openWriter(new WriterListener() {
            @Override
            public void onDurable(long ticket) {
                worker.execute(() -> complete(ticket));
            }

            @Override
            public void onStored(GroupLog log, long index) {}

            // The Raft host gets the same notice, and stops the broker.
            @Override
            public void onFailed(String cause) {}
        });
    }

    void append(GroupLog log, Persist write, Runnable whenDurable) {
        byTicket.put(writer.append(log, write), whenDurable);
        log.onCommitted(write.entries().getLast().index());
    }

    private void complete(long ticket) {
        while (!byTicket.isEmpty() && byTicket.firstKey() <= ticket) {
            byTicket.pollFirstEntry().getValue().run();
        }
    }
}
