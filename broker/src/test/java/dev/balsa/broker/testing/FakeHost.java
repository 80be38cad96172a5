package dev.balsa.broker.testing;

import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.core.EntryFactory;
import dev.balsa.raft.core.RaftSettings;
import dev.balsa.raft.runtime.GroupListener;
import dev.balsa.raft.runtime.GroupLog;
import dev.balsa.raft.runtime.GroupMessage;
import dev.balsa.raft.runtime.RaftGroup;
import dev.balsa.raft.runtime.RaftHost;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Hosts {@link FakeGroup}s. */
public final class FakeHost implements RaftHost {
    private final Map<RaftGroupId, FakeGroup> groups = new ConcurrentHashMap<>();

    @Override
    public RaftGroup start(
            GroupLog log,
            RaftSettings settings,
            EntryFactory entries,
            long appliedIndex,
            Function<RaftGroup, GroupListener> listener) {
        FakeGroup group = new FakeGroup((FakeLog) log, entries, appliedIndex, listener);
        groups.put(group.id(), group);
        return group;
    }

    @Override
    public void stop(RaftGroupId group, Runnable whenStopped) {
        FakeGroup stopped = groups.remove(group);
        if (stopped == null) {
            whenStopped.run();
        } else {
            stopped.execute(whenStopped);
        }
    }

    @Override
    public @Nullable FakeGroup group(RaftGroupId group) {
        return groups.get(group);
    }

    @Override
    public void onMessages(List<GroupMessage> messages) {}

    @Override
    public void onUnreachable(int brokerId) {}

    @Override
    public void onConnectionRefused(int brokerId) {}

    @Override
    public void close() {}
}
