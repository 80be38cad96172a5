package dev.balsa.broker.partition;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.partition.produce.CheckedBatch;
import dev.balsa.broker.partition.state.StateLoss;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.core.PeerStatus;
import dev.balsa.raft.runtime.NextTick;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a replica with a {@linkplain StateLoss#isPending pending loss} from acting for its partition while a better
 * replica can. It still votes, and it may win an election, because it may have the only copy of the last entries. It
 * then yields the leadership, and meanwhile neither accepts records nor sends its state. If no other voter is fit to
 * lead it does both, or the partition would hang. Event loop only, unless noted.
 */
final class IncompleteState implements ReplicaComponent {
    /** A new leader knows after this time which voters are in sync and fit to lead. */
    private static final long DISCOVERY_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final ReplicaContext replica;
    private final Set<RaftGroupId> withPendingLoss;
    private volatile StateLoss published = StateLoss.NONE;
    private long electedNanos;

    /** @param withPendingLoss the broker's running replicas with a pending loss, in which this one lists itself */
    IncompleteState(ReplicaContext replica, Set<RaftGroupId> withPendingLoss) {
        this.replica = replica;
        this.withPendingLoss = withPendingLoss;
        onStateChanged();
    }

    /** Thread-safe. */
    StateLoss loss() {
        return published;
    }

    /** Whether this leader leaves writes and snapshots to a successor. */
    boolean awaitsSuccessor() {
        return replica.state().loss().isPending() && hasSuccessor();
    }

    /** Whether another voter is fit to take over from this leader, or may turn out to be. */
    boolean hasSuccessor() {
        boolean isNew = replica.broker().clock().nanos() - electedNanos < DISCOVERY_NANOS;
        return replica.group().peers().stream()
                .filter(peer -> peer.memberType() == PeerStatus.MemberType.VOTER)
                .anyMatch(peer -> peer.mayLead() && (isNew || peer.isCaughtUp()));
    }

    @Override
    public @Nullable CompletableFuture<Failure> checkWrite(CheckedBatch batch) {
        return awaitsSuccessor()
                ? CompletableFuture.completedFuture(replica.leadership().notYetReady())
                : null;
    }

    @Override
    public boolean yieldsLeadership() {
        return replica.state().loss().isPending();
    }

    @Override
    public void onBecomeLeader() {
        electedNanos = replica.broker().clock().nanos();
    }

    @Override
    public void onStateChanged() {
        StateLoss loss = replica.leadership().isHalted()
                ? StateLoss.NONE
                : replica.state().loss();
        if (!loss.equals(published)) {
            published = loss;
            if (loss.isPending()) {
                withPendingLoss.add(replica.group().id());
            } else {
                withPendingLoss.remove(replica.group().id());
            }
        }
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
