package dev.balsa.client.group;

import dev.balsa.client.TopicPartition;
import dev.balsa.client.group.CoordinatorCalls.Retry;
import dev.balsa.client.group.MembershipView.State;
import dev.balsa.client.net.BrokerFailure;
import dev.balsa.client.net.ClientClock;
import dev.balsa.client.net.UnaryCalls.Outcome;
import dev.balsa.common.net.Backoff;
import dev.balsa.proto.v1.GroupHeartbeatRequest;
import dev.balsa.proto.v1.GroupHeartbeatResponse;
import dev.balsa.proto.v1.GroupServiceGrpc;
import dev.balsa.proto.v1.LeaveGroupRequest;
import io.grpc.Status;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The membership state machine: joins, sends heartbeats, receives assignments and detects fencing. Heartbeats are long
 * polls, so assignment changes arrive immediately. Confined to the heartbeat thread.
 */
final class Membership {
    private static final Logger LOG = LoggerFactory.getLogger(Membership.class);

    /** One long poll, one acknowledgement, and one request to a new coordinator. */
    private static final int MAX_IN_FLIGHT = 3;

    private static final long EARLY_RESPONSE_BACKOFF_MS = 50;

    /** The coordinator's maximum long-poll duration. */
    private static final int MAX_HOLD_MS = 30_000;

    private static final long LEAVE_TIMEOUT_MS = 5_000;

    private final MemberOptions options;
    private final CoordinatorCalls calls;
    private final ClientClock clock;
    private final Backoff backoff;
    private final PollTimer pollTimer;
    private final Supplier<String> memberIds;
    private final Consumer<MembershipView> views;

    private State state = State.JOINING;
    private String memberId;
    private long epoch;
    /** The highest epoch ever held. Lets the coordinator detect that another process has replaced this member. */
    private long lastEpoch;

    private Map<TopicPartition, String> assignment = Map.of();
    private @Nullable BrokerFailure detail;
    private long version;

    private Subscription subscription;
    private @Nullable Subscription acknowledged;
    private int subscriptionVersion = 1;
    private int knownSubscriptionVersion;
    private @Nullable Map<TopicPartition, String> owned;
    private long ownedEpoch;
    private int ownedVersion;
    private int knownOwnedVersion;

    private int sessionTimeoutMs;
    private int intervalMs;
    private long sessionRenewedAtMs = Long.MIN_VALUE;
    private long dueMs;
    private int inFlight;
    private int earlyResponses;
    private int failures;
    private int incarnation;
    private boolean hasLeft;
    private boolean leaving;

    /**
     * Creates a member that joins on the first {@link #step}.
     *
     * @param memberIds generates globally unique member ids
     * @param views receives every new view
     */
    Membership(
            MemberOptions options,
            Subscription subscription,
            CoordinatorCalls calls,
            ClientClock clock,
            Backoff backoff,
            PollTimer pollTimer,
            Supplier<String> memberIds,
            Consumer<MembershipView> views) {
        this.options = options;
        this.subscription = subscription;
        this.calls = calls;
        this.clock = clock;
        this.backoff = backoff;
        this.pollTimer = pollTimer;
        this.memberIds = memberIds;
        this.views = views;
        this.memberId = memberIds.get();
        this.sessionTimeoutMs = options.sessionTimeoutMs();
        this.intervalMs = options.heartbeatIntervalMs();
        publish();
    }

    private void publish() {
        version++;
        publishSameVersion();
    }

    private void publishSameVersion() {
        views.accept(new MembershipView(version, state, memberId, epoch, assignment, acknowledged, detail));
    }

    /**
     * Returns the time until which consuming is safe without another response. Membership may outlast it, because a
     * recovered coordinator grants every member a new session. Without a session, it is {@link Long#MIN_VALUE}.
     */
    long validUntilMs() {
        return sessionRenewedAtMs == Long.MIN_VALUE ? Long.MIN_VALUE : sessionRenewedAtMs + sessionTimeoutMs;
    }

    /** Sends a heartbeat if one is due. Returns the next wakeup time. */
    long step(long nowMs) {
        if (state != State.JOINING && state != State.MEMBER) {
            return Long.MAX_VALUE;
        }
        if (nowMs >= pollTimer.overdueAtMs()) {
            onPollTimeout(nowMs);
            return Long.MAX_VALUE;
        }
        if (nowMs >= dueMs && inFlight < MAX_IN_FLIGHT) {
            heartbeat(nowMs);
        }
        return Math.min(inFlight < MAX_IN_FLIGHT ? dueMs : Long.MAX_VALUE, pollTimer.overdueAtMs());
    }

    private void heartbeat(long nowMs) {
        dueMs = Long.MAX_VALUE;
        inFlight++;
        // After a failure, the session may not last for another long poll.
        boolean isUrgent = state == State.JOINING || failures > 0 || knownSubscriptionVersion != subscriptionVersion;
        int holdMs = isUrgent ? 0 : Math.min(Math.min(intervalMs, sessionTimeoutMs / 3), MAX_HOLD_MS);
        GroupHeartbeatRequest.Builder request = GroupHeartbeatRequest.newBuilder()
                .setGroup(options.group())
                .setMemberId(memberId)
                .setMemberEpoch(epoch)
                .setInstanceId(options.instanceId())
                .setMaxWaitMs(holdMs)
                .setClientId(options.clientId())
                .setClusterId(calls.clusterId())
                .setNoForward(true);
        if (epoch == 0) {
            request.setLastEpoch(lastEpoch)
                    .setSessionTimeoutMs(options.sessionTimeoutMs())
                    .setHeartbeatIntervalMs(options.heartbeatIntervalMs())
                    .setRebalanceTimeoutMs(options.maxPollIntervalMs())
                    .setAssignor(options.assignor());
        }
        if (epoch == 0 || knownSubscriptionVersion != subscriptionVersion) {
            request.setSubscription(subscription.toProto());
        }
        Map<TopicPartition, String> confirmed = owned;
        boolean confirms = epoch > 0 && confirmed != null && ownedEpoch == epoch && knownOwnedVersion != ownedVersion;
        if (confirms && confirmed != null) {
            request.setOwned(Partitions.toProto(confirmed));
        }
        SentHeartbeat sent = new SentHeartbeat(
                incarnation, nowMs, holdMs, subscriptionVersion, confirms ? ownedVersion : knownOwnedVersion);
        // Leave time for a retry within the session.
        long deadlineMs = nowMs + holdMs + Math.max(1_000, sessionTimeoutMs / 3);
        calls.start(
                GroupServiceGrpc.getGroupHeartbeatMethod(),
                request.build(),
                deadlineMs,
                holdMs,
                Retry.NEVER,
                outcome -> onHeartbeatComplete(sent, outcome));
    }

    /** The state captured when a heartbeat was sent. */
    private record SentHeartbeat(int incarnation, long atMs, int holdMs, int subscriptionVersion, int ownedVersion) {}

    private void onHeartbeatComplete(SentHeartbeat sent, Outcome<GroupHeartbeatResponse> outcome) {
        if (sent.incarnation() != incarnation || (state != State.JOINING && state != State.MEMBER)) {
            return;
        }
        inFlight--;
        long nowMs = clock.nowMs();
        if (outcome instanceof Outcome.Success<GroupHeartbeatResponse> response) {
            onResponse(sent, response.value(), nowMs);
        } else if (outcome instanceof Outcome.Failed<GroupHeartbeatResponse> failed) {
            onFailure(failed.failure(), nowMs);
        }
    }

    private void onResponse(SentHeartbeat sent, GroupHeartbeatResponse response, long nowMs) {
        failures = 0;
        sessionRenewedAtMs = Math.max(sessionRenewedAtMs, sent.atMs());
        knownSubscriptionVersion = Math.max(knownSubscriptionVersion, sent.subscriptionVersion());
        knownOwnedVersion = Math.max(knownOwnedVersion, sent.ownedVersion());
        sessionTimeoutMs = response.getSessionTimeoutMs() > 0 ? response.getSessionTimeoutMs() : sessionTimeoutMs;
        intervalMs = response.getHeartbeatIntervalMs() > 0 ? response.getHeartbeatIntervalMs() : intervalMs;
        boolean acknowledges = sent.subscriptionVersion() == subscriptionVersion && !subscription.equals(acknowledged);
        acknowledged = acknowledges ? subscription : acknowledged;
        boolean epochAdvanced = response.getMemberEpoch() > epoch;
        if (epochAdvanced) {
            boolean joined = epoch == 0;
            state = State.MEMBER;
            epoch = response.getMemberEpoch();
            lastEpoch = epoch;
            assignment = Partitions.fromProto(response.getAssignment());
            publish();
            if (joined) {
                LOG.info("Joined group {} as {} in epoch {}", options.group(), memberId, epoch);
            }
        } else if (acknowledges) {
            publishSameVersion();
        }
        if (inFlight > 0) {
            return;
        }
        // Back off if the coordinator ends long polls early, to avoid a busy loop.
        earlyResponses = epochAdvanced || nowMs - sent.atMs() >= sent.holdMs() / 2 ? 0 : earlyResponses + 1;
        dueMs = earlyResponses == 0
                ? nowMs
                : nowMs + Backoff.exponential(EARLY_RESPONSE_BACKOFF_MS, intervalMs, earlyResponses);
    }

    private void onFailure(BrokerFailure failure, long nowMs) {
        switch (failure.reason()) {
            case REASON_UNKNOWN_MEMBER, REASON_FENCED_MEMBER_EPOCH -> markLost(failure);
            default -> {
                if (!failure.isRetriable()) {
                    fail(failure);
                } else if (inFlight == 0) {
                    failures++;
                    // The first retry is immediate: it either reaches a new coordinator or starts discovery.
                    dueMs = failures == 1 ? nowMs : nowMs + backoff.delayMs(failures - 1);
                }
            }
        }
    }

    private void fail(BrokerFailure failure) {
        LOG.error(
                "Fatal membership error in group {}: {} {}", options.group(), failure.reasonName(), failure.message());
        state = State.FAILED;
        reset(failure);
    }

    private void markLost(BrokerFailure cause) {
        LOG.warn("Member {} lost its membership in group {}: {}", memberId, options.group(), cause.message());
        state = State.LOST;
        reset(cause);
    }

    private void reset(@Nullable BrokerFailure cause) {
        detail = cause;
        epoch = 0;
        assignment = Map.of();
        owned = null;
        sessionRenewedAtMs = Long.MIN_VALUE;
        inFlight = 0;
        incarnation++;
        publish();
    }

    private void onPollTimeout(long nowMs) {
        String cause = "poll() was not called for " + pollTimer.maxIntervalMs()
                + " ms (max.poll.interval.ms); raise it or lower max.poll.records";
        if (!options.isStatic()) {
            sendLeave(epoch, "max.poll.interval.ms was exceeded", false, nowMs + LEAVE_TIMEOUT_MS, () -> {});
            hasLeft = true;
        }
        markLost(BrokerFailure.ofClient(Status.Code.DEADLINE_EXCEEDED, cause));
    }

    /** Rejoins after the application thread has dropped the lost partitions. */
    void rejoin(long nowMs) {
        if (state != State.LOST) {
            return;
        }
        if (hasLeft) {
            // Use a new id, so that a delayed LeaveGroup cannot remove the new member.
            memberId = memberIds.get();
            hasLeft = false;
        }
        state = State.JOINING;
        detail = null;
        failures++;
        dueMs = failures == 1 ? nowMs : nowMs + backoff.delayMs(failures - 1);
        publish();
    }

    void subscribe(Subscription updated, long nowMs) {
        if (!updated.equals(subscription)) {
            subscription = updated;
            subscriptionVersion++;
            heartbeatNow(nowMs);
        }
    }

    /** Records the partitions owned in this epoch, to be acknowledged by the next heartbeat. */
    void confirm(long ofEpoch, Map<TopicPartition, String> nowOwned, boolean revokedAny, long nowMs) {
        if (state == State.MEMBER && ofEpoch == epoch) {
            owned = nowOwned;
            ownedEpoch = ofEpoch;
            ownedVersion++;
            if (revokedAny) {
                heartbeatNow(nowMs);
            }
        }
    }

    private void heartbeatNow(long nowMs) {
        if (state == State.MEMBER) {
            dueMs = Math.min(dueMs, nowMs);
        }
    }

    /**
     * Leaves the group. {@link #isTerminated} becomes true once the request completes or expires.
     *
     * @param keepPartitions whether a static member intends to rejoin
     */
    void leave(String cause, boolean keepPartitions, long deadlineMs) {
        boolean member = state == State.MEMBER || state == State.JOINING;
        long lastEpoch = epoch;
        state = State.LEFT;
        if (member) {
            leaving = true;
            sendLeave(lastEpoch, cause, keepPartitions && options.isStatic(), deadlineMs, () -> leaving = false);
        }
        reset(null);
    }

    boolean isTerminated() {
        return state == State.LEFT && !leaving;
    }

    private void sendLeave(long lastEpoch, String cause, boolean keepPartitions, long deadlineMs, Runnable done) {
        LeaveGroupRequest request = LeaveGroupRequest.newBuilder()
                .setGroup(options.group())
                .setMemberId(memberId)
                .setMemberEpoch(lastEpoch)
                .setKeepPartitions(keepPartitions)
                .setCause(cause)
                .setClusterId(calls.clusterId())
                .setNoForward(true)
                .build();
        calls.start(GroupServiceGrpc.getLeaveGroupMethod(), request, deadlineMs, 0, Retry.UNTIL_DEADLINE, outcome -> {
            if (outcome instanceof Outcome.Failed<?> failed) {
                LOG.info(
                        "LeaveGroup failed; group {} may retain member {} until its session expires: {}",
                        options.group(),
                        request.getMemberId(),
                        failed.failure().message());
            }
            done.run();
        });
    }
}
