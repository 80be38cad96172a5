package dev.balsa.broker.partition;

import dev.balsa.broker.statemachine.LazySnapshotReader;
import dev.balsa.raft.GroupId;
import dev.balsa.raft.log.Anchor;
import dev.balsa.raft.log.SnapshotChunk;
import dev.balsa.raft.runtime.GroupSnapshots;
import dev.balsa.raft.runtime.SnapshotReader;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What a replica whose log has to begin anew gets beside the anchor: the idempotent producers, which it could not derive from
 * entries that are gone. The state may be newer than the anchor: what stands between the two is delivered to the replica
 * later and passed over, since it is committed and therefore the same. So no state has to be kept for every place at which a
 * log may begin.
 */
final class ProducerSnapshots implements GroupSnapshots {
    private static final Logger LOG = LoggerFactory.getLogger(ProducerSnapshots.class);

    private final GroupId group;
    private final CommittedProducers producers;
    private final ProducerStateStore store;
    private volatile ProducerStateStore.@Nullable Saved installed;

    ProducerSnapshots(GroupId group, CommittedProducers producers, ProducerStateStore store) {
        this.group = group;
        this.producers = producers;
        this.store = store;
    }

    @Override
    public boolean beginsWithLog() {
        return true;
    }

    @Override
    public SnapshotReader open(Anchor at) throws IOException {
        long appliedIndex = producers.appliedIndex();
        if (appliedIndex < at.id().index()) {
            throw new IOException("the producer state is that after entry " + appliedIndex + ", the log begins " + at);
        }
        ProducerStateStore.Saved state = new ProducerStateStore.Saved(appliedIndex, List.copyOf(producers.all()));
        return new LazySnapshotReader(() -> ProducerSnapshotCodec.encode(state));
    }

    @Override
    public void stage(SnapshotChunk chunk) throws IOException {
        store.stage(group, chunk);
    }

    @Override
    public void install(Anchor anchor) throws IOException {
        byte[] staged = store.staged(group, anchor.id());
        ProducerStateStore.Saved state = staged == null ? store.load(group) : ProducerSnapshotCodec.decode(staged);
        boolean isTooOld = state.appliedIndex() < anchor.id().index();
        if (isTooOld && staged != null) {
            throw new IOException("the producer snapshot of " + group + " is at index " + state.appliedIndex()
                    + ", but the log starts " + anchor);
        }
        if (isTooOld) {
            // Outdated sequence numbers would let duplicates through, so the old state is dropped entirely.
            LOG.warn(
                    "{}: both the producer state and its snapshot file are lost; rebuilding from the retained log."
                            + " Producers without a batch after index {} are treated as expired",
                    group,
                    anchor.id().index());
            state = new ProducerStateStore.Saved(anchor.id().index(), List.of());
        }
        if (isTooOld || staged != null) {
            store.replace(group, state);
        }
        installed = state;
    }

    /** What has been put in place last. On the loop, when the log has been restarted. */
    ProducerStateStore.Saved takeInstalled() {
        ProducerStateStore.Saved state = installed;
        if (state == null) {
            throw new IllegalStateException("the log of " + group + " begins anew without its producers");
        }
        installed = null;
        return state;
    }
}
