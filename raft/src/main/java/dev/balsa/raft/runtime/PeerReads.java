package dev.balsa.raft.runtime;

import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.Effects;
import dev.balsa.raft.core.Input;
import dev.balsa.raft.log.Entry;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Reads segments for a group's lagging peers, one read at a time per peer. A rejected or failed read completes empty on
 * the next tick rather than immediately, so that the core's retries cannot spin.
 */
final class PeerReads {
    /** Enough attempts to outlast a transient fault, such as running out of file descriptors. */
    private static final int FAILURES_TO_HALT = 3;

    private final HostedGroup group;
    private final BlockingIo reads;
    private final Set<ReplicaId> busy = new HashSet<>();
    private final Map<ReplicaId, Effects.Read> next = new HashMap<>();
    private final List<Effects.Read> deferred = new ArrayList<>();
    private int consecutiveFailures;

    PeerReads(HostedGroup group, BlockingIo reads) {
        this.group = group;
        this.reads = reads;
    }

    void submit(Effects.Read read) {
        if (busy.contains(read.forPeer())) {
            // A peer's latest request supersedes its earlier ones.
            next.put(read.forPeer(), read);
        } else {
            start(read);
        }
    }

    boolean isIdle() {
        return deferred.isEmpty();
    }

    void tick() {
        if (deferred.isEmpty()) {
            return;
        }
        List<Effects.Read> due = List.copyOf(deferred);
        deferred.clear();
        due.forEach(read -> complete(read, List.of()));
    }

    private void start(Effects.Read read) {
        boolean started = reads.submitRead(
                group.log(),
                read.fromIndex(),
                read.maxBytes(),
                (entries, failure) -> onReadCompleted(read, entries, failure));
        if (started) {
            busy.add(read.forPeer());
            group.onReadStarted();
        } else {
            deferred.add(read);
        }
    }

    private void onReadCompleted(Effects.Read read, List<Entry> entries, @Nullable IOException failure) {
        busy.remove(read.forPeer());
        group.onReadCompleted();
        if (failure == null) {
            consecutiveFailures = 0;
            complete(read, entries);
        } else if (group.isBeforeLogStart(read.fromIndex())) {
            // The entries were deleted during the read. The core will send a snapshot instead.
            deferred.add(read);
        } else if (group.log().diskState().isCorrupt()) {
            // Halting would outlast the repair of the corrupt range.
            consecutiveFailures = 0;
            deferred.add(read);
        } else if (++consecutiveFailures >= FAILURES_TO_HALT) {
            group.fail("entries from " + read.fromIndex() + " on cannot be read for a peer", failure);
        } else {
            deferred.add(read);
        }
        Effects.Read waiting = next.remove(read.forPeer());
        if (waiting != null) {
            start(waiting);
        }
    }

    private void complete(Effects.Read read, List<Entry> entries) {
        group.step(new Input.EntriesRead(read.forPeer(), read.session(), read.fromIndex(), entries));
    }
}
