package dev.balsa.broker.mirror;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.metadata.MirrorErrors;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.broker.partition.ReplicaComponent;
import dev.balsa.broker.partition.ReplicaContext;
import dev.balsa.broker.partition.produce.CheckedBatch;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.raft.runtime.NextTick;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Lets only a mirror write to a mirror topic, and only clients write to any other. Event loop only.
 *
 * <p>No mirrored batch follows a batch that a client wrote after the promotion. If this leader appended the client's
 * batch, its metadata has the promotion. If an earlier leader did, the promotion was committed before this term began,
 * and a leader accepts mirrored batches only after it has confirmed its metadata in its own term.
 */
final class WriteFence implements ReplicaComponent {
    private static final long RETRY_MS = 50;

    private final ReplicaContext replica;
    private final MetadataSource metadata;

    /** The latest term in which this replica has confirmed its metadata as the leader. */
    private int confirmedTerm = -1;

    /** The metadata version that {@link #topic} is from, which saves each write a lookup. */
    private long version = -1;

    /** Null if the metadata lacks the topic. After a crash, a replica can start before the metadata has caught up. */
    private @Nullable TopicImage topic;

    private boolean hasFailedToConfirm;

    WriteFence(ReplicaContext replica, MetadataSource metadata) {
        this.replica = replica;
        this.metadata = metadata;
    }

    @Override
    public void onBecomeLeader() {
        if (isMirror()) {
            var _ = confirm();
        }
    }

    @Override
    public @Nullable CompletableFuture<Failure> checkWrite(CheckedBatch batch) {
        boolean isMirrored = batch.isMirrored();
        boolean isAllowed =
                isMirrored ? isMirror() && confirmedTerm == replica.leadership().term() : isWritable();
        // Applications treat the rejection as fatal, so it must not come from stale metadata.
        return isAllowed ? null : confirm().thenApply(isCurrent -> rejection(isMirrored, isCurrent));
    }

    private Failure rejection(boolean isMirrored, boolean isCurrent) {
        String name = replica.partition().topic();
        if (isCurrent && (isMirrored ? isWritable() : isMirror())) {
            return isMirrored ? MirrorErrors.notMirror(name) : MirrorErrors.readOnly(name);
        }
        return Failure.of(
                        ErrorReason.NO_LEADER,
                        "the leader of " + replica.partition() + " has to confirm with the active controller whether"
                                + " the topic is a read-only mirror; nothing was written, try again shortly")
                .withRetryAfterMs(RETRY_MS);
    }

    /** Completes on the event loop, with whether the metadata is current. */
    private CompletableFuture<Boolean> confirm() {
        int term = replica.leadership().term();
        return replica.broker()
                .retention()
                .metadataBarrier()
                .get()
                .thenApplyAsync(
                        isCurrent -> {
                            hasFailedToConfirm = !isCurrent;
                            if (isCurrent) {
                                confirmedTerm = Math.max(confirmedTerm, term);
                            }
                            return isCurrent;
                        },
                        replica.group()::execute);
    }

    /** Another replica may know the topic, and so take writes without a controller. */
    @Override
    public boolean yieldsLeadership() {
        return hasFailedToConfirm && topic() == null;
    }

    private boolean isMirror() {
        TopicImage known = topic();
        return known != null && known.isMirror();
    }

    private boolean isWritable() {
        TopicImage known = topic();
        return known != null && !known.isMirror();
    }

    private @Nullable TopicImage topic() {
        MetadataImage image = metadata.image();
        if (image.version() != version) {
            topic = image.topic(replica.log().descriptor().topicId());

            version = image.version();
        }
        return topic;
    }

    @Override
    public NextTick tick(long nowNanos) {
        return NextTick.NEVER;
    }

    @Override
    public long nanosToTickAfterWrite(long nowNanos) {
        return Long.MAX_VALUE;
    }
}
