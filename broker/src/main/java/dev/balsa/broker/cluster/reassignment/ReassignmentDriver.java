package dev.balsa.broker.cluster.reassignment;

import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.ChangeRejectReason;
import dev.balsa.raft.core.PeerStatus;
import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.core.Role;
import dev.balsa.raft.core.TransferFailure;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.raft.runtime.ChangeCallback;
import dev.balsa.raft.runtime.RaftGroup;
import dev.balsa.raft.runtime.TransferCallback;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves a group's configuration towards its target assignment while this replica leads. Each step is computed from the
 * current configuration, so no progress has to survive a leader change or crash. Event loop only.
 */
public final class ReassignmentDriver {
    private static final Logger LOG = LoggerFactory.getLogger(ReassignmentDriver.class);
    private static final long CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
    /** Applies while the configuration matches the target. */
    private static final long IDLE_CHECK_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final RaftGroup group;
    private final TargetAssignment assignment;
    private long checkedNanos;
    private boolean checkedOnce;
    private boolean stepInFlight;

    private long intervalNanos = CHECK_NANOS;

    public ReassignmentDriver(RaftGroup group, TargetAssignment assignment) {
        this.group = group;
        this.assignment = assignment;
    }

    public void tick(long nowNanos) {
        if (stepInFlight || (checkedOnce && nowNanos - checkedNanos < intervalNanos)) {
            return;
        }
        checkedOnce = true;
        checkedNanos = nowNanos;
        intervalNanos = CHECK_NANOS;
        RaftStatus status = group.status();
        if (status.role() != Role.LEADER || !status.committedInTerm()) {
            return;
        }
        TargetAssignment.Target target = assignment.target();
        if (target.replicas().isEmpty()) {
            return;
        }
        switch (ReassignmentPlanner.next(status.configuration(), target.replicas(), status.self(), this::isCaughtUp)) {
            case ReassignmentPlanner.Step.Done() -> {
                intervalNanos = IDLE_CHECK_NANOS;
                assignment.onReached(target);
            }
            case ReassignmentPlanner.Step.Wait() -> {}
            case ReassignmentPlanner.Step.Change(Configuration configuration) -> change(configuration);
            case ReassignmentPlanner.Step.TransferLeadership() -> transferLeadership();
        }
    }

    private boolean isCaughtUp(ReplicaId replica) {
        return group.peers().stream().anyMatch(peer -> peer.replica().equals(replica) && isCaughtUp(peer));
    }

    private static boolean isCaughtUp(PeerStatus peer) {
        return peer.isCaughtUp() && !peer.isInstallingSnapshot();
    }

    private void change(Configuration configuration) {
        stepInFlight = true;
        group.changeMembership(configuration, new ChangeCallback() {
            @Override
            public void onCommitted(long index) {
                stepInFlight = false;
                checkedOnce = false;
                LOG.info("{}: voters {}, learners {}", group.id(), configuration.voters(), configuration.learners());
            }

            @Override
            public void onRejected(ChangeRejectReason reason) {
                stepInFlight = false;
                LOG.debug("{}: {} rejected: {}", group.id(), configuration, reason);
            }

            @Override
            public void onUnknownOutcome() {
                stepInFlight = false;
            }
        });
    }

    private void transferLeadership() {
        stepInFlight = true;
        group.transfer(null, new TransferCallback() {
            @Override
            public void onTransferred(int term) {
                stepInFlight = false;
                LOG.info("{}: transferred leadership before leaving the group; new term is {}", group.id(), term);
            }

            @Override
            public void onFailed(TransferFailure reason) {
                stepInFlight = false;
                LOG.warn("{}: leadership transfer failed: {}; retrying", group.id(), reason);
            }
        });
    }
}
