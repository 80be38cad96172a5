package dev.balsa.client.consumer;

import dev.balsa.client.TopicPartition;
import dev.balsa.client.consumer.CloseOptions.GroupMembershipOperation;
import dev.balsa.client.group.GroupMember;
import dev.balsa.client.group.MembershipView;
import dev.balsa.client.group.MembershipView.State;
import dev.balsa.client.group.Subscription;
import dev.balsa.client.net.BrokerFailure;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies assignments incrementally. Revoked partitions stop immediately and are committed while the rest keep being
 * consumed. The revocation is acknowledged after the listener has run.
 */
final class Rebalancer {
    private static final Logger LOG = LoggerFactory.getLogger(Rebalancer.class);

    private static final ConsumerRebalanceListener NO_OP_LISTENER = new ConsumerRebalanceListener() {
        @Override
        public void onPartitionsRevoked(Collection<TopicPartition> partitions) {}

        @Override
        public void onPartitionsAssigned(Collection<TopicPartition> partitions) {}
    };

    private final ConsumerContext context;
    private final Assignment assignment;
    private final ConsumerEventLoop loop;
    private final Committer committer;
    private final AutoCommit autoCommit;
    private final MemberIdentity identity;
    private final Function<Subscription, GroupMember> members;
    private final long revocationCommitMs;
    private ConsumerRebalanceListener listener = NO_OP_LISTENER;
    private @Nullable TopicSelection selection;
    private @Nullable Subscription sent;
    private @Nullable Revocation revocation;
    private @Nullable GroupMember leaving;
    private @Nullable Scope appliedScope;
    private long handledVersion = -1;
    private boolean revokedAny;
    private boolean inListener;

    /** The partitions for which {@code onPartitionsAssigned} has yet to return normally; null if no call is due. */
    private @Nullable Set<TopicPartition> unannounced;

    /** The inputs that decide whether a partition belongs to the subscription. */
    private record Scope(
            @Nullable TopicSelection selection, @Nullable Subscription subscription, MembershipView view) {}

    /**
     * Waits for a commit: before the listener runs for the partitions, or, with none left, before the acknowledgement.
     */
    private record Revocation(
            List<AssignedPartition> partitions, @Nullable PendingCommit commit) {
        boolean isCommitted() {
            return commit == null || commit.isComplete();
        }
    }

    /**
     * @param members creates a member, which starts joining immediately
     * @param revocationCommitMs timeout for committing revoked partitions
     */
    Rebalancer(
            ConsumerContext context,
            Assignment assignment,
            ConsumerEventLoop loop,
            Committer committer,
            AutoCommit autoCommit,
            MemberIdentity identity,
            Function<Subscription, GroupMember> members,
            long revocationCommitMs) {
        this.context = context;
        this.assignment = assignment;
        this.loop = loop;
        this.committer = committer;
        this.autoCommit = autoCommit;
        this.identity = identity;
        this.members = members;
        this.revocationCommitMs = revocationCommitMs;
    }

    /** Replaces the subscription, which takes effect in the next poll. */
    void subscribe(TopicSelection topics, @Nullable ConsumerRebalanceListener newListener) {
        select(topics);
        listener = newListener == null ? NO_OP_LISTENER : newListener;
        GroupMember member = identity.member();
        if (member != null && member.view().state() == State.FAILED && assignment.isEmpty()) {
            member.abandon();
            identity.detach();
        }
    }

    private void select(@Nullable TopicSelection topics) {
        if (selection != null) {
            selection.cancel();
        }
        selection = topics;
        identity.subscribed(topics != null);
    }

    Set<String> topics() {
        return selection == null ? Set.of() : selection.topics(assignment);
    }

    /** Keeps a pattern subscription up to date. Returns the next wakeup time. */
    long refreshTopics(long nowMs) {
        return selection == null ? Long.MAX_VALUE : selection.step(nowMs);
    }

    /** @throws IllegalStateException inside a listener */
    void onPollStart() {
        if (inListener) {
            throw new IllegalStateException("a rebalance listener may not poll");
        }
        GroupMember member = identity.member();
        if (member != null) {
            member.onPollStart();
        }
    }

    void onPollEnd() {
        GroupMember member = identity.member();
        if (member != null) {
            member.onPollEnd();
        }
    }

    /** Returns false while the session may have expired, since other members may own the partitions. */
    boolean mayRead() {
        return !identity.isSessionStale(context.clock().nowMs());
    }

    /**
     * Must run in poll before records are collected.
     *
     * @throws dev.balsa.client.BalsaException on a fatal membership error
     */
    void step() {
        GroupMember member = sendSubscription();
        if (member == null) {
            return;
        }
        MembershipView view = member.view();
        switch (view.state()) {
            case JOINING, LEFT -> {}
            case MEMBER -> reconcile(member, view);
            case LOST -> {
                if (view.version() != handledVersion) {
                    handledVersion = view.version();
                    member.rejoin();
                    onMembershipLost();
                }
            }
            case FAILED -> {
                onMembershipLost();
                BrokerFailure detail = view.detail();
                if (detail != null) {
                    throw GroupFailures.exception(detail);
                }
            }
        }
        // Last, because a listener may have changed the subscription.
        Scope scope = new Scope(selection, selection == null ? null : selection.subscription(), view);
        // Suspended and new partitions are active.
        Collection<AssignedPartition> affected = scope.equals(appliedScope) ? assignment.active() : assignment.all();
        appliedScope = scope;
        for (AssignedPartition partition : affected) {
            partition.suspended(selection != null
                    && (!selection.includes(partition.partition(), view)
                            || (unannounced != null && unannounced.contains(partition.partition()))));
        }
    }

    /** Joins the group or updates the member's subscription. Returns the member, if there is one. */
    private @Nullable GroupMember sendSubscription() {
        GroupMember member = identity.member();
        Subscription subscription = selection == null ? null : selection.subscription();
        if (subscription != null && member == null) {
            member = members.apply(subscription);
            member.onPollStart();
            identity.attach(member);
            handledVersion = -1;
            sent = subscription;
        } else if (subscription != null && member != null && !subscription.equals(sent)) {
            member.subscribe(subscription);
            sent = subscription;
        }
        return member;
    }

    private void reconcile(GroupMember member, MembershipView view) {
        if (!finishRevocation(member)) {
            return;
        }
        if (view.version() != handledVersion) {
            List<AssignedPartition> revoked = assignment.all().stream()
                    .filter(partition ->
                            !partition.topicId().equals(view.assignment().get(partition.partition())))
                    .toList();
            if (!revoked.isEmpty()) {
                revoked.forEach(AssignedPartition::revoke);
                revocation = new Revocation(revoked, autoCommit.commitBeforeRevoke(revoked, revocationCommitMs));
            }
            if (!finishRevocation(member)) {
                return;
            }
            applyAssignment(member, view);
        }
        Set<TopicPartition> added = unannounced;
        if (added != null) {
            added.retainAll(assignment.keys());
            // If the listener throws, the next poll calls it again: it may not have set the positions yet.
            invokeListener(listener::onPartitionsAssigned, added);
            unannounced = null;
        }
    }

    /** Advances the revocation, if any. Returns false while it waits, or if the listener has left the group. */
    private boolean finishRevocation(GroupMember member) {
        for (Revocation pending = revocation; pending != null && pending.isCommitted(); pending = revocation) {
            revocation = null;
            if (!pending.partitions().isEmpty()) {
                LOG.info("Revoking partitions {}", keys(pending.partitions()));
                revokedAny = true;
                context.metrics().recordRevoked(pending.partitions().size());
                try {
                    release(pending.partitions(), listener::onPartitionsRevoked);
                } finally {
                    // Asynchronous commits must arrive while this member still owns the partitions.
                    revocation =
                            member.equals(identity.member()) ? new Revocation(List.of(), committer.barrier()) : null;
                }
            }
        }
        return revocation == null && member.equals(identity.member());
    }

    /** Adds the new partitions and acknowledges the assignment. Revocation must be complete. */
    private void applyAssignment(GroupMember member, MembershipView view) {
        // As in Kafka, onPartitionsAssigned ends every rebalance that the listener has seen, even if nothing was added.
        boolean mustAnnounce = identity.memberEpoch() == 0 || revokedAny;
        Set<TopicPartition> added = new TreeSet<>();
        view.assignment().forEach((partition, topicId) -> {
            if (assignment.find(partition) == null) {
                AssignedPartition created = new AssignedPartition(
                        partition, topicId, context.settings().checkCrcs());
                created.awaitCommitted();
                if (selection != null && selection.isNew(topicId)) {
                    created.markNew();
                }
                assignment.add(created);
                added.add(partition);
            }
        });
        identity.update(view);
        handledVersion = view.version();
        member.confirm(view.epoch(), view.assignment(), revokedAny);
        revokedAny = false;
        context.metrics().recordRebalance(added.size());
        if (mustAnnounce || !added.isEmpty()) {
            LOG.info("Assigned partitions {} in epoch {}", added, view.epoch());
            if (unannounced != null) {
                added.addAll(unannounced);
            }
            unannounced = added;
        }
    }

    private void onMembershipLost() {
        revocation = null;
        unannounced = null;
        revokedAny = false;
        identity.clear();
        if (!assignment.isEmpty()) {
            LOG.warn("Lost partitions {}", keys(assignment.all()));
            context.metrics().recordLost(assignment.all().size());
            release(List.copyOf(assignment.all()), listener::onPartitionsLost);
        }
    }

    /** Tells the listener and removes the partitions, even if it throws. */
    private void release(List<AssignedPartition> partitions, ListenerMethod method) {
        // A listener that unsubscribes or closes the consumer comes here again.
        Set<TopicPartition> told =
                keys(partitions.stream().filter(AssignedPartition::release).toList());
        try {
            if (!told.isEmpty()) {
                invokeListener(method, told);
            }
        } finally {
            partitions.forEach(partition -> assignment.remove(partition.partition()));
        }
    }

    private static Set<TopicPartition> keys(Collection<AssignedPartition> partitions) {
        Set<TopicPartition> keys = new TreeSet<>();
        partitions.forEach(partition -> keys.add(partition.partition()));
        return keys;
    }

    private interface ListenerMethod {
        void call(Collection<TopicPartition> partitions);
    }

    /** A wakeup waits for the listener, which would otherwise lose its commit or its seek. */
    private void invokeListener(ListenerMethod method, Set<TopicPartition> partitions) {
        boolean nested = inListener;
        inListener = true;
        try {
            loop.deferringWakeup(() -> method.call(new TreeSet<>(partitions)));
        } finally {
            inListener = nested;
        }
    }

    /** Gives up all partitions of the member, if there is one, in preparation for {@link #leave}. */
    void releaseAll() {
        revocation = null;
        unannounced = null;
        GroupMember member = identity.member();
        if (member != null) {
            boolean owner = member.view().state() == State.MEMBER;
            release(List.copyOf(assignment.all()), owner ? listener::onPartitionsRevoked : listener::onPartitionsLost);
        }
    }

    /** Ends the subscription and leaves the group asynchronously. */
    void leave(String cause, GroupMembershipOperation operation, long timeoutMs) {
        select(null);
        listener = NO_OP_LISTENER;
        GroupMember member = identity.member();
        if (member == null) {
            return;
        }
        if (operation == GroupMembershipOperation.REMAIN_IN_GROUP) {
            member.abandon();
        } else {
            member.leave(cause, operation == GroupMembershipOperation.DEFAULT, timeoutMs);
        }
        identity.detach();
        leaving = member;
    }

    /** Waits for LeaveGroup to complete, until the timeout or an interrupt. */
    void awaitLeft(long timeoutMs) {
        GroupMember member = leaving;
        if (member == null) {
            return;
        }
        boolean left = false;
        try {
            left = member.awaitTermination(timeoutMs);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        if (!left) {
            LOG.info("LeaveGroup did not complete before the consumer closed");
            member.abandon();
        }
    }
}
