package dev.balsa.client.consumer;

import dev.balsa.client.TopicPartition;
import dev.balsa.client.consumer.CloseOptions.GroupMembershipOperation;
import dev.balsa.client.group.GroupMember;
import dev.balsa.client.group.MembershipView;
import dev.balsa.client.group.MembershipView.State;
import dev.balsa.client.group.Subscription;
import dev.balsa.client.net.BrokerFailure;
import java.util.ArrayList;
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
    private final AutoCommit autoCommit;
    private final MemberIdentity identity;
    private final Function<Subscription, GroupMember> members;
    private final long revocationCommitMs;
    private ConsumerRebalanceListener listener = NO_OP_LISTENER;
    private @Nullable Subscription subscribed;
    private @Nullable Revocation revocation;
    private @Nullable GroupMember leaving;
    private long handledVersion = -1;
    private boolean revokedAny;
    private boolean inListener;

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
            AutoCommit autoCommit,
            MemberIdentity identity,
            Function<Subscription, GroupMember> members,
            long revocationCommitMs) {
        this.context = context;
        this.assignment = assignment;
        this.autoCommit = autoCommit;
        this.identity = identity;
        this.members = members;
        this.revocationCommitMs = revocationCommitMs;
    }

    /** Replaces the subscription. Joining is deferred to the next poll. */
    void subscribe(Subscription subscription, @Nullable ConsumerRebalanceListener newListener) {
        subscribed = subscription;
        listener = newListener == null ? NO_OP_LISTENER : newListener;
        GroupMember member = identity.member();
        if (member != null && member.view().state() == State.FAILED) {
            member.abandon();
            identity.detach();
        } else if (member != null) {
            member.subscribe(subscription);
        }
    }

    /** Returns the topics subscribed to by name. */
    Set<String> topics() {
        return subscribed == null ? Set.of() : subscribed.topics();
    }

    /** @throws IllegalStateException inside a listener */
    void onPollStart() {
        if (inListener) {
            throw new IllegalStateException("a rebalance listener may not poll");
        }
        GroupMember member = identity.member();
        if (member == null && subscribed != null) {
            member = members.apply(subscribed);
            identity.attach(member);
            handledVersion = -1;
        }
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
        GroupMember member = identity.member();
        if (member == null) {
            return;
        }
        MembershipView view = member.view();
        Revocation pending = revocation;
        if (pending != null && view.state() == State.MEMBER) {
            if (!pending.isCommitted()) {
                return;
            }
            completeRevocation(pending);
        }
        switch (view.state()) {
            case JOINING, LEFT -> {}
            case MEMBER -> {
                if (view.version() != handledVersion) {
                    reconcile(member, view);
                }
            }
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
    }

    private void reconcile(GroupMember member, MembershipView view) {
        List<AssignedPartition> revoked = new ArrayList<>();
        for (AssignedPartition partition : assignment.all()) {
            if (!partition.topicId().equals(view.assignment().get(partition.partition()))) {
                revoked.add(partition);
            }
        }
        if (!revoked.isEmpty()) {
            revoked.forEach(AssignedPartition::revoke);
            Revocation created = new Revocation(revoked, autoCommit.commitBeforeRevoke(revoked, revocationCommitMs));
            revocation = created;
            if (!created.isCommitted()) {
                return;
            }
            completeRevocation(created);
        }
        applyAssignment(member, view);
    }

    /** Adds the new partitions and acknowledges the assignment. Revocation must be complete. */
    private void applyAssignment(GroupMember member, MembershipView view) {
        boolean first = identity.memberEpoch() == 0;
        Set<TopicPartition> added = new TreeSet<>();
        view.assignment().forEach((partition, topicId) -> {
            if (assignment.find(partition) == null) {
                AssignedPartition created = new AssignedPartition(
                        partition, topicId, context.settings().checkCrcs());
                created.awaitCommitted();
                assignment.add(created);
                added.add(partition);
            }
        });
        identity.update(view);
        handledVersion = view.version();
        member.confirm(view.epoch(), view.assignment(), revokedAny);
        revokedAny = false;
        context.metrics().recordRebalance(added.size());
        if (first || !added.isEmpty()) {
            LOG.info("Assigned partitions {} in epoch {}", added, view.epoch());
            invokeListener(listener::onPartitionsAssigned, added);
        }
    }

    private void completeRevocation(Revocation pending) {
        revocation = null;
        Set<TopicPartition> partitions = keys(pending.partitions());
        LOG.info("Revoking partitions {}", partitions);
        revokedAny = true;
        try {
            invokeListener(listener::onPartitionsRevoked, partitions);
        } finally {
            partitions.forEach(assignment::remove);
            context.metrics().recordRevoked(partitions.size());
        }
    }

    private void onMembershipLost() {
        revocation = null;
        revokedAny = false;
        identity.clear();
        if (assignment.isEmpty()) {
            return;
        }
        Set<TopicPartition> partitions = new TreeSet<>(assignment.keys());
        LOG.warn("Lost partitions {}", partitions);
        context.metrics().recordLost(partitions.size());
        try {
            invokeListener(listener::onPartitionsLost, partitions);
        } finally {
            partitions.forEach(assignment::remove);
        }
    }

    private static Set<TopicPartition> keys(Collection<AssignedPartition> partitions) {
        Set<TopicPartition> keys = new TreeSet<>();
        partitions.forEach(partition -> keys.add(partition.partition()));
        return keys;
    }

    private void invokeListener(
            java.util.function.Consumer<Collection<TopicPartition>> method, Set<TopicPartition> partitions) {
        boolean nested = inListener;
        inListener = true;
        try {
            method.accept(Set.copyOf(partitions));
        } finally {
            inListener = nested;
        }
    }

    /** Revokes all partitions and leaves the group asynchronously. */
    void leave(String cause, GroupMembershipOperation operation, long timeoutMs) {
        subscribed = null;
        revocation = null;
        GroupMember member = identity.member();
        if (member == null) {
            return;
        }
        Set<TopicPartition> partitions = new TreeSet<>(assignment.keys());
        try {
            if (!partitions.isEmpty()) {
                boolean owner = member.view().state() == State.MEMBER;
                invokeListener(owner ? listener::onPartitionsRevoked : listener::onPartitionsLost, partitions);
            }
        } finally {
            partitions.forEach(assignment::remove);
            listener = NO_OP_LISTENER;
            if (operation == GroupMembershipOperation.REMAIN_IN_GROUP) {
                member.abandon();
            } else {
                member.leave(cause, operation == GroupMembershipOperation.DEFAULT, timeoutMs);
            }
            identity.detach();
            leaving = member;
        }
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
