package dev.balsa.broker.replication.reassignment;

import dev.balsa.raft.CampaignReason;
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
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Moves a group's configuration and leadership towards its target assignment while this replica leads. Each step is
 * computed from the current configuration, so no progress has to survive a leader change or crash. Event loop only.
 */
public final class ReassignmentDriver {
    private static final Logger LOG = LoggerFactory.getLogger(ReassignmentDriver.class);
    private static final long CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
    /** Applies while the configuration matches the target. */
    private static final long IDLE_CHECK_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final RaftGroup group;
    private final TargetAssignment assignment;
    private final LeaderBalancer balancer;
    private long checkedNanos;
    private boolean checkedOnce;
    private boolean stepInFlight;
    private boolean isSettled;

    private long intervalNanos = CHECK_NANOS;

    public ReassignmentDriver(RaftGroup group, TargetAssignment assignment) {
        this.group = group;
        this.assignment = assignment;
        this.balancer = new LeaderBalancer(group.id());
    }

    /** Whether the last tick found nothing to do until the metadata, the group or a peer changes. */
    public boolean isSettled() {
        return isSettled;
    }

    public void tick(long nowNanos) {
        isSettled = false;
        if (stepInFlight || (checkedOnce && nowNanos - checkedNanos < intervalNanos)) {
            return;
        }
        checkedOnce = true;
        checkedNanos = nowNanos;
        intervalNanos = CHECK_NANOS;
        RaftStatus status = group.status();
        isSettled = status.role() != Role.LEADER;
        if (status.leader() == null && status.isMember()) {
            checkForRemoval(status.self());
        }
        if (status.role() != Role.LEADER || !status.committedInTerm()) {
            return;
        }
        TargetAssignment.Target target = assignment.target();
        if (target.replicas().isEmpty()) {
            return;
        }
        switch (nextStep(status, target)) {
            case ReassignmentPlanner.Step.Done() -> {
                intervalNanos = IDLE_CHECK_NANOS;
                assignment.onReached(target);
                boolean isBalanced = balanceLeadership(status, target);
                isSettled = isBalanced && balancer.isSettled() && assignment.isRecorded(target);
            }
            case ReassignmentPlanner.Step.Wait() -> balanceLeadership(status, target);
            case ReassignmentPlanner.Step.Change(Configuration configuration) -> change(configuration);
            case ReassignmentPlanner.Step.TransferLeadership() ->
                transferLeadership(
                        LeaderBalancer.bestAvailable(target.replicas(), assignment.leaderPreference(), group.peers()),
                        CampaignReason.REASSIGNMENT);
        }
    }

    private ReassignmentPlanner.Step nextStep(RaftStatus status, TargetAssignment.Target target) {
        for (PeerStatus peer : group.peers()) {
            if (peer.memberType() == PeerStatus.MemberType.LOST_VOTER) {
                return ReassignmentPlanner.removeVoter(
                        peer.replica(), status.configuration(), status.self(), this::isCaughtUp);
            }
        }
        return ReassignmentPlanner.next(status.configuration(), target.replicas(), status.self(), this::isCaughtUp);
    }

    /** A replica that was removed while it was unreachable is deleted only once a leader has sent it that change. */
    private void checkForRemoval(ReplicaId self) {
        List<ReplicaId> target = assignment.target().replicas();
        if (!target.isEmpty() && !target.contains(self)) {
            intervalNanos = IDLE_CHECK_NANOS;
            isSettled = false;
            group.requestReplication(target);
        }
    }

    /** @return false if a transfer is due, whether it has begun or has to wait for other elections */
    private boolean balanceLeadership(RaftStatus status, TargetAssignment.Target target) {
        LeaderPreference preference = assignment.leaderPreference();
        ReplicaId successor = balancer.successor(status, target.replicas(), preference, group::peers, checkedNanos);
        if (successor != null && group.tryReserveElection()) {
            boolean isDrained = preference.drained().contains(status.self().brokerId());
            CampaignReason reason =
                    preference.faster().isEmpty() ? CampaignReason.BALANCING : CampaignReason.SLOW_BROKER;
            transferLeadership(successor, isDrained ? CampaignReason.DRAIN : reason);
        }
        return successor == null;
    }

    private boolean isCaughtUp(ReplicaId replica) {
        return group.peers().stream().anyMatch(peer -> peer.replica().equals(replica) && isCaughtUp(peer));
    }

    private static boolean isCaughtUp(PeerStatus peer) {
        return peer.keepsUp() && !peer.isInstallingSnapshot();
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

    /** @param successor null for the most up-to-date voter */
    private void transferLeadership(@Nullable ReplicaId successor, CampaignReason reason) {
        stepInFlight = true;
        group.transfer(successor, reason, new TransferCallback() {
            @Override
            public void onTransferred(int term) {
                stepInFlight = false;
                balancer.onTransferred();
                LOG.debug("{}: transferred leadership; new term is {}", group.id(), term);
            }

            @Override
            public void onFailed(TransferFailure reason) {
                stepInFlight = false;
                balancer.onTransferFailed(checkedNanos);
                // Thousands of transfers fail together if their target stops.
                LOG.atLevel(balancer.keepsFailing() ? Level.WARN : Level.DEBUG)
                        .log("{}: leadership transfer failed: {}; retrying", group.id(), reason);
            }
        });
    }
}
