package dev.balsa.simulation.invariant;

import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.Effects;
import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.deferral.DeferralLimits;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.message.RaftMessage;
import dev.balsa.simulation.cluster.RareState;
import dev.balsa.simulation.cluster.SimContext;
import dev.balsa.simulation.cluster.SimNode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * I18: a leader defers only clients' entries, keeps the order of its messages to each peer, and defers no append beyond
 * its limit, which is shorter while the entry is uncommitted. The followers that get an entry at once form a majority
 * without any that lacks a committed entry, so a failed follower does not delay every commit.
 */
final class DeferralBounds extends Invariant {
    private record Unsent(Effects.Send send, long sinceUs) {}

    private final SimContext context;

    /** By node, the messages of its core that it has not sent yet, oldest first. */
    private final Map<Integer, List<Unsent>> unsent = new TreeMap<>();

    /** By node, the last time at which it was resumed. Its timers did not run before that. */
    private final Map<Integer, Long> resumedUs = new TreeMap<>();

    DeferralBounds(SimContext context) {
        super("I18");
        this.context = context;
    }

    @Override
    public void onStarted(SimNode node) {
        unsentOf(node).clear();
    }

    @Override
    public void onResumed(SimNode node) {
        resumedUs.put(node.number(), context.queue().nowUs());
    }

    @Override
    public void onIteration(Iteration iteration) {
        checkAges(iteration.node(), iteration.before());
    }

    @Override
    public void onSubmit(SimNode node, List<Effects.Send> sends) {
        sends.forEach(
                send -> unsentOf(node).add(new Unsent(send, context.queue().nowUs())));
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // Equal messages may be sent twice.
    public void onSend(SimNode node, Effects.Send send) {
        List<Unsent> waiting = unsentOf(node);
        if (waiting.stream().noneMatch(each -> each.send() == send)) {
            return;
        }
        checkAges(node, node.status());
        Unsent first = waiting.stream()
                .filter(each -> each.send().to().equals(send.to()))
                .findFirst()
                .orElseThrow();
        if (first.send() != send) {
            throw violated("n" + node.number() + " sends " + send + " before " + first.send());
        }
        waiting.remove(first);
    }

    @Override
    public void onSubmitted(SimNode node, List<Effects.Send> sends) {
        for (Unsent each : unsentOf(node)) {
            if (!node.isLeader()
                    || !(each.send().message() instanceof RaftMessage.AppendEntries append)
                    || append.entries().isEmpty()
                    || !append.entries().stream().allMatch(entry -> entry.kind().isClientLoad())) {
                throw violated("n" + node.number() + " as " + node.status().role() + " defers " + each.send());
            }
            if (sends.contains(each.send())) {
                checkMajority(node, append.entries().getLast());
            }
        }
    }

    private void checkMajority(SimNode node, Entry deferred) {
        RaftStatus status = node.status();
        List<ReplicaId> voters = status.configuration().voters();
        long reliable = voters.stream()
                .filter(voter -> voter.equals(status.self())
                        || (node.matchIndex(voter) >= status.commitIndex() && !isDeferredFor(node, voter)))
                .count();
        if (2 * reliable <= voters.size()) {
            throw violated("n" + node.number() + " defers entry " + deferred.index() + ", although only " + reliable
                    + " of " + voters + " get it at once and have the committed entries");
        }
        context.reached(RareState.APPEND_DEFERRED);
        if (voters.size() >= 5) {
            context.reached(RareState.APPEND_DEFERRED_AMONG_FIVE);
        }
        if (status.configuration().learners().stream().anyMatch(learner -> isDeferredFor(node, learner))) {
            context.reached(RareState.APPEND_DEFERRED_FOR_LEARNER);
        }
    }

    private boolean isDeferredFor(SimNode node, ReplicaId peer) {
        return unsentOf(node).stream().anyMatch(each -> each.send().to().equals(peer));
    }

    /** @param status the node's status until now */
    private void checkAges(SimNode node, RaftStatus status) {
        DeferralLimits limits = context.deferralLimits();
        for (Unsent each : unsentOf(node)) {
            long ageUs = context.queue().nowUs() - Math.max(each.sinceUs(), resumedUs.getOrDefault(node.number(), 0L));
            boolean isUncommitted = each.send().message() instanceof RaftMessage.AppendEntries append
                    && append.prevIndex() + append.entries().size() > status.commitIndex();
            long limitUs = (isUncommitted ? limits.maxTimeoutNanos() : limits.maxDelayNanos()) / 1_000;
            if (ageUs > limitUs) {
                throw violated("n" + node.number() + " has deferred " + each.send() + " for " + ageUs
                        + " µs, with the commit index " + status.commitIndex() + "; the limit is " + limitUs);
            }
        }
    }

    @Override
    public void onCrashed(SimNode node) {
        if (!unsentOf(node).isEmpty()) {
            context.reached(RareState.CRASH_WITH_DEFERRED_APPENDS);
        }
    }

    private List<Unsent> unsentOf(SimNode node) {
        return unsent.computeIfAbsent(node.number(), _ -> new ArrayList<>());
    }
}
