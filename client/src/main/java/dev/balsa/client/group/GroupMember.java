package dev.balsa.client.group;

import dev.balsa.client.TopicPartition;
import dev.balsa.client.group.MembershipView.State;
import dev.balsa.client.net.BrokerChannels;
import dev.balsa.client.net.BrokerFailure;
import dev.balsa.client.net.ClientClock;
import dev.balsa.client.net.Inbox;
import dev.balsa.client.net.UnaryCalls;
import dev.balsa.common.net.Backoff;
import io.grpc.Status;
import java.util.Collection;
import java.util.Map;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a group membership on a background heartbeat thread. Methods post tasks to that thread, which publishes its
 * state through {@link #view}.
 */
public final class GroupMember {
    private static final Logger LOG = LoggerFactory.getLogger(GroupMember.class);
    private static final long MAX_WAIT_MS = 10_000;

    private final Inbox inbox = new Inbox();
    private final ClientClock clock;
    private final Runnable onChange;
    private final PollTimer pollTimer;
    private final CoordinatorCalls calls;
    private final Membership membership;
    private final Thread thread;
    private volatile MembershipView view;
    /** Starts in the past, because the first assignment is published before its deadline. */
    private volatile long validUntilMs = Long.MIN_VALUE;

    private volatile boolean abandoned;
    private boolean staleSessionLogged;

    /**
     * Dependencies supplied by the consumer.
     *
     * @param brokers candidates for FindCoordinator; must be thread-safe
     * @param backoff used only by the heartbeat thread
     * @param memberIds generates globally unique member ids
     * @param onChange called on the heartbeat thread when the view changes
     */
    public record Dependencies(
            BrokerChannels channels,
            CoordinatorCache coordinator,
            Supplier<? extends Collection<String>> brokers,
            Backoff backoff,
            ClientClock clock,
            long requestTimeoutMs,
            Supplier<String> memberIds,
            Runnable onChange) {}

    /** Joins in the background. */
    public GroupMember(MemberOptions options, Subscription subscription, Dependencies dependencies) {
        this.clock = dependencies.clock();
        this.onChange = dependencies.onChange();
        this.pollTimer = new PollTimer(options.maxPollIntervalMs(), clock.nowMs());
        this.calls = new CoordinatorCalls(
                new UnaryCalls(dependencies.channels(), inbox),
                dependencies.coordinator(),
                new CoordinatorKey.Group(options.group()),
                dependencies.brokers(),
                dependencies.backoff(),
                dependencies.requestTimeoutMs());
        this.view = new MembershipView(0, State.JOINING, "", 0, Map.of(), null, null);
        this.membership = new Membership(
                options,
                subscription,
                calls,
                clock,
                dependencies.backoff(),
                pollTimer,
                dependencies.memberIds(),
                this::publish);
        this.thread = new Thread(this::run, options.clientId() + "-heartbeat");
        thread.setDaemon(true);
        thread.start();
    }

    private void publish(MembershipView newView) {
        view = newView;
        onChange.run();
    }

    private void run() {
        try {
            while (!abandoned) {
                inbox.drain();
                long nowMs = clock.nowMs();
                long nextMs = Math.min(membership.step(nowMs), calls.step(nowMs));
                updateSessionDeadline(membership.validUntilMs());
                if (membership.isTerminated()) {
                    return;
                }
                inbox.await(Math.max(1, Math.min(nextMs - nowMs, MAX_WAIT_MS)));
            }
        } catch (RuntimeException e) {
            if (!abandoned) {
                // The session will expire without heartbeats, so make the next poll fail.
                LOG.error("Heartbeat thread failed unexpectedly", e);
                publish(new MembershipView(
                        Long.MAX_VALUE,
                        State.FAILED,
                        view.memberId(),
                        0,
                        Map.of(),
                        null,
                        BrokerFailure.ofClient(
                                Status.Code.INTERNAL, "the heartbeat thread failed unexpectedly: " + e)));
            }
        }
    }

    private void updateSessionDeadline(long untilMs) {
        long beforeMs = validUntilMs;
        validUntilMs = untilMs;
        long nowMs = clock.nowMs();
        if (untilMs > beforeMs && nowMs >= beforeMs) {
            // The session was renewed: wake a poll that is withholding records.
            staleSessionLogged = false;
            onChange.run();
        } else if (untilMs != Long.MIN_VALUE && nowMs >= untilMs && !staleSessionLogged) {
            staleSessionLogged = true;
            LOG.warn(
                    "Member {} received no heartbeat response within the session timeout; pausing consumption"
                            + " until it does",
                    view.memberId());
        }
    }

    public MembershipView view() {
        return view;
    }

    /** Returns whether no heartbeat of the last session timeout got a response. If so, consumption must pause. */
    public boolean isSessionStale(long nowMs) {
        return nowMs >= validUntilMs;
    }

    /** Suspends the {@code max.poll.interval.ms} timer until {@link #onPollEnd}. */
    public void onPollStart() {
        pollTimer.begin();
    }

    public void onPollEnd() {
        pollTimer.end(clock.nowMs());
    }

    /** Replaces the subscription. */
    public void subscribe(Subscription subscription) {
        inbox.execute(() -> membership.subscribe(subscription, clock.nowMs()));
    }

    /**
     * Acknowledges an assignment.
     *
     * @param epoch the epoch of the applied view
     * @param revokedAny whether partitions were released that other members may be waiting for
     */
    public void confirm(long epoch, Map<TopicPartition, String> owned, boolean revokedAny) {
        Map<TopicPartition, String> copy = Map.copyOf(owned);
        inbox.execute(() -> membership.confirm(epoch, copy, revokedAny, clock.nowMs()));
    }

    /** Rejoins the group. Call after dropping all lost partitions. */
    public void rejoin() {
        inbox.execute(() -> membership.rejoin(clock.nowMs()));
    }

    /**
     * Asynchronously leaves the group and stops the thread.
     *
     * @param keepPartitions whether a static member intends to rejoin
     */
    public void leave(String cause, boolean keepPartitions, long timeoutMs) {
        inbox.execute(() -> membership.leave(cause, keepPartitions, clock.nowMs() + timeoutMs));
    }

    /** Waits for {@link #leave} to complete; returns false on timeout. */
    public boolean awaitTermination(long timeoutMs) throws InterruptedException {
        thread.join(Math.max(1, timeoutMs));
        return !thread.isAlive();
    }

    /** Stops the thread without sending LeaveGroup. */
    public void abandon() {
        abandoned = true;
        inbox.wake();
    }
}
