package dev.balsa.client.consumer;

import dev.balsa.client.group.CoordinatorCache;
import dev.balsa.client.group.CoordinatorCalls;
import dev.balsa.client.group.CoordinatorKey;
import dev.balsa.client.group.GroupMember;
import dev.balsa.client.group.MemberOptions;
import dev.balsa.client.net.BrokerChannels;
import dev.balsa.client.net.Inbox;
import dev.balsa.client.net.UnaryCalls;
import dev.balsa.common.net.Backoff;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/** The components that exist only if {@code group.id} is set. */
record GroupSession(
        MemberOptions options,
        MemberIdentity identity,
        Committer committer,
        CommittedOffsets committed,
        AutoCommit autoCommit,
        Rebalancer rebalancer) {
    /** Transport dependencies of the session. */
    record Network(BrokerChannels channels, Inbox inbox, RandomGenerator random, Supplier<String> memberIds) {}

    /** Creates the session and registers it with the loop, without joining the group. */
    static GroupSession of(
            MemberOptions options,
            ConsumerContext context,
            Network network,
            Assignment assignment,
            Fetcher fetcher,
            ConsumerEventLoop loop) {
        ConsumerSettings settings = context.settings();
        CoordinatorCache coordinator = new CoordinatorCache(context.cluster());
        CoordinatorCalls calls = new CoordinatorCalls(
                new UnaryCalls(network.channels(), network.inbox()),
                coordinator,
                new CoordinatorKey.Group(options.group()),
                context.refresher()::brokers,
                context.backoff(),
                settings.requestTimeoutMs());
        MemberIdentity identity = new MemberIdentity(options.instanceId());
        Committer committer = new Committer(context, calls, options.group(), assignment, loop, identity);
        CommittedOffsets committed = new CommittedOffsets(context, calls, options.group(), assignment, fetcher, loop);
        AutoCommit autoCommit = new AutoCommit(context, committer, assignment);
        // Each heartbeat thread gets its own random generator, since the consumer's is not thread-safe.
        Supplier<GroupMember.Dependencies> dependencies = () -> new GroupMember.Dependencies(
                network.channels(),
                coordinator,
                context.refresher()::brokers,
                new Backoff(
                        settings.retryBackoffMs(),
                        settings.retryBackoffMaxMs(),
                        new Random(network.random().nextLong())),
                context.clock(),
                settings.requestTimeoutMs(),
                network.memberIds(),
                network.inbox()::wake);
        Rebalancer rebalancer = new Rebalancer(
                context,
                assignment,
                loop,
                committer,
                autoCommit,
                identity,
                subscription -> new GroupMember(options, subscription, dependencies.get()),
                Math.min(
                        settings.apiTimeoutMs(),
                        Math.min(options.sessionTimeoutMs(), options.maxPollIntervalMs() / 2)));
        loop.add(rebalancer::refreshTopics);
        loop.add(committed);
        loop.add(committer);
        loop.add(calls::step);
        return new GroupSession(options, identity, committer, committed, autoCommit, rebalancer);
    }

    ConsumerGroupMetadata metadata() {
        return identity.metadata(options.group());
    }

    /**
     * Completes the pending commits, revokes all partitions, completes the listener's commits and starts to leave the
     * group. Neither a wakeup nor an exception skips a step; the first exception is thrown at the end.
     *
     * @param remaining the time left to wait for commits
     * @param leave the last step
     */
    void shutDown(ConsumerEventLoop loop, Supplier<Duration> remaining, Runnable leave) {
        List<RuntimeException> failures = new ArrayList<>();
        Runnable completeCommits = () -> loop.runUntil(remaining.get(), () -> {
            while (!attempt(committer::invokeCallbacks, failures)) {
                // The callbacks after the failed one are still due.
            }
            return committer.isIdle();
        });
        try {
            loop.deferringWakeup(() -> {
                attempt(completeCommits, failures);
                attempt(rebalancer::releaseAll, failures);
                attempt(completeCommits, failures);
            });
        } finally {
            leave.run();
        }
        if (!failures.isEmpty()) {
            RuntimeException first = failures.get(0);
            failures.stream().filter(other -> !other.equals(first)).forEach(first::addSuppressed);
            throw first;
        }
    }

    private static boolean attempt(Runnable step, List<RuntimeException> failures) {
        try {
            step.run();
            return true;
        } catch (RuntimeException e) {
            failures.add(e);
            return false;
        }
    }
}
