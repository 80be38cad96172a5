package dev.balsa.client.consumer;

import dev.balsa.client.group.CoordinatorCache;
import dev.balsa.client.group.CoordinatorCalls;
import dev.balsa.client.group.GroupMember;
import dev.balsa.client.group.MemberOptions;
import dev.balsa.client.net.BrokerChannels;
import dev.balsa.client.net.Inbox;
import dev.balsa.client.net.UnaryCalls;
import dev.balsa.common.net.Backoff;
import java.time.Duration;
import java.util.Optional;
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
        CoordinatorCache coordinator = new CoordinatorCache();
        CoordinatorCalls calls = new CoordinatorCalls(
                new UnaryCalls(network.channels(), network.inbox()),
                coordinator,
                options.group(),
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
                autoCommit,
                identity,
                subscription -> new GroupMember(options, subscription, dependencies.get()),
                Math.min(
                        settings.apiTimeoutMs(),
                        Math.min(options.sessionTimeoutMs(), options.maxPollIntervalMs() / 2)));
        loop.add(committed);
        loop.add(committer);
        loop.add(calls::step);
        return new GroupSession(options, identity, committer, committed, autoCommit, rebalancer);
    }

    ConsumerGroupMetadata metadata() {
        return new ConsumerGroupMetadata(
                options.group(),
                identity.memberId(),
                identity.memberEpoch(),
                options.isStatic() ? Optional.of(options.instanceId()) : Optional.empty());
    }

    /** Auto-commits if enabled, then waits for all pending commits and runs their callbacks. */
    void commitBeforeLeaving(ConsumerEventLoop loop, Assignment assignment, Duration timeout) {
        long timeoutMs = ConsumerEventLoop.millis(timeout);
        autoCommit.commitBeforeRevoke(
                assignment.all().stream()
                        .filter(partition -> !partition.isRevoked())
                        .toList(),
                timeoutMs);
        loop.awaitIgnoringWakeup(Duration.ofMillis(timeoutMs), () -> {
            committer.invokeCallbacks();
            return committer.isIdle();
        });
    }
}
