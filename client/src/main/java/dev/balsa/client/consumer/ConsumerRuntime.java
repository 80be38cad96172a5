package dev.balsa.client.consumer;

import dev.balsa.client.TopicPartition;
import dev.balsa.client.group.MemberOptions;
import dev.balsa.client.net.BrokerChannels;
import dev.balsa.client.net.ChannelFactory;
import dev.balsa.client.net.ClientClock;
import dev.balsa.client.net.Inbox;
import dev.balsa.client.net.MetadataCache;
import dev.balsa.client.net.MetadataRefresher;
import dev.balsa.client.net.UnaryCalls;
import dev.balsa.common.net.Backoff;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Wires a consumer's components together and coordinates them.
 *
 * @param group null without {@code group.id}
 */
record ConsumerRuntime(
        ConsumerContext context,
        BrokerChannels dataChannels,
        BrokerChannels controlChannels,
        Assignment assignment,
        ConsumerEventLoop loop,
        Fetcher fetcher,
        OffsetSearch search,
        Positions positions,
        @Nullable GroupSession group) {
    private static final long LEAVE_TIMEOUT_MS = 10_000;
    private static final AtomicLong COUNTER = new AtomicLong();

    /** Generates a default {@code client.id}. */
    static String nextName() {
        return "consumer-" + COUNTER.incrementAndGet();
    }

    /** @param memberIds generates globally unique member ids */
    static ConsumerRuntime of(
            ConsumerSettings settings,
            ChannelFactory channelFactory,
            ClientClock clock,
            RandomGenerator random,
            Supplier<String> memberIds) {
        Inbox inbox = new Inbox();
        BrokerChannels dataChannels = new BrokerChannels(channelFactory);
        BrokerChannels controlChannels = new BrokerChannels(channelFactory);
        MetadataCache metadata = new MetadataCache();
        Backoff backoff = new Backoff(settings.retryBackoffMs(), settings.retryBackoffMaxMs(), random);
        MetadataRefresher refresher = new MetadataRefresher(
                new UnaryCalls(controlChannels, inbox),
                metadata,
                settings.bootstrap(),
                settings.rebootstrap(),
                settings.metadataMaxAgeMs(),
                backoff,
                random,
                changed -> {});
        ConsumerContext context = new ConsumerContext(
                settings,
                clock,
                metadata,
                refresher,
                new UnaryCalls(dataChannels, inbox),
                backoff,
                new ConsumerMetrics());
        Assignment assignment = new Assignment();
        ConsumerEventLoop loop = new ConsumerEventLoop(inbox, clock, refresher, assignment);
        OffsetLookups lookups = new OffsetLookups(context);
        Fetcher fetcher = new Fetcher(context, lookups, assignment, settings.reset());
        OffsetSearch search = new OffsetSearch(context, lookups, loop);
        Positions positions = new Positions(context, assignment, lookups, fetcher, search, loop);
        loop.add(fetcher::step);
        MemberOptions member = settings.member();
        GroupSession group = member == null
                ? null
                : GroupSession.of(
                        member,
                        context,
                        new GroupSession.Network(controlChannels, inbox, random, memberIds),
                        assignment,
                        fetcher,
                        loop);
        // Must run after the fetcher, which starts lookups.
        loop.add(lookups::step);
        return new ConsumerRuntime(
                context, dataChannels, controlChannels, assignment, loop, fetcher, search, positions, group);
    }

    ConsumerMetrics metrics() {
        return context.metrics();
    }

    /** Runs commit callbacks, auto-commit and rebalancing. Returns whether poll may return records. */
    boolean prepareToRead() {
        if (group == null) {
            return true;
        }
        group.committer().invokeCallbacks();
        // Must precede any change to positions or the assignment.
        group.autoCommit().step(context.clock().nowMs());
        group.rebalancer().step();
        return group.rebalancer().mayRead();
    }

    /** Wraps a poll with metrics, poll-interval tracking and prefetching. */
    <K, V> Map<TopicPartition, List<ConsumerRecord<K, V>>> runPoll(
            Supplier<Map<TopicPartition, List<ConsumerRecord<K, V>>>> poll) {
        metrics().onPollStart(context.clock().nowMs());
        if (group != null) {
            group.rebalancer().onPollStart();
        }
        int returned = 0;
        try {
            Map<TopicPartition, List<ConsumerRecord<K, V>>> records = poll.get();
            returned = records.values().stream().mapToInt(List::size).sum();
            return records;
        } finally {
            // Prefetch while the application processes these records.
            sendPending();
            if (group != null) {
                group.rebalancer().onPollEnd();
            }
            metrics().onPollEnd(returned, assignment.all().size(), largestLag());
        }
    }

    /** Sends pending requests without blocking. */
    void sendPending() {
        long nowMs = context.clock().nowMs();
        // A second pass sends the requests queued by the first.
        if (loop.step(nowMs) <= nowMs) {
            loop.step(nowMs);
        }
    }

    private long largestLag() {
        long largest = 0;
        for (AssignedPartition partition : assignment.all()) {
            largest = Math.max(largest, partition.lag().orElse(0));
        }
        return largest;
    }

    /** Replaces the manual assignment. */
    void assign(Collection<TopicPartition> partitions) {
        Set<TopicPartition> requested = Set.copyOf(partitions);
        List<AssignedPartition> removed = assignment.all().stream()
                .filter(partition -> !requested.contains(partition.partition()))
                .toList();
        if (group != null) {
            group.autoCommit().commitBeforeRevoke(removed, context.settings().apiTimeoutMs());
        }
        removed.forEach(positions::drop);
        for (TopicPartition partition : partitions) {
            if (assignment.find(partition) == null) {
                assignment.add(positions.initialize(partition, group != null));
            }
        }
    }

    /** Waits up to the timeout for commits, then leaves the group and clears the assignment. */
    void releaseAll(Duration timeout) {
        try {
            if (group != null) {
                group.commitBeforeLeaving(loop, assignment, timeout);
                group.rebalancer().leave("unsubscribed by the application", false, LEAVE_TIMEOUT_MS);
            }
        } finally {
            List.copyOf(assignment.all()).forEach(positions::drop);
        }
    }

    void close(long timeoutMs) {
        long deadlineMs = context.clock().nowMs() + timeoutMs;
        try {
            if (group != null) {
                leave(group, deadlineMs);
            }
        } finally {
            context.metadata().close();
            dataChannels.close();
            controlChannels.close();
        }
    }

    private void leave(GroupSession session, long deadlineMs) {
        try {
            session.commitBeforeLeaving(
                    loop,
                    assignment,
                    Duration.ofMillis(deadlineMs - context.clock().nowMs()));
        } finally {
            session.rebalancer().leave("closed by the application", true, Math.max(1, remainingMs(deadlineMs)));
            session.rebalancer().awaitLeft(remainingMs(deadlineMs));
        }
    }

    private long remainingMs(long deadlineMs) {
        return Math.max(0, deadlineMs - context.clock().nowMs());
    }
}
