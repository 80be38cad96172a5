package dev.balsa.client.consumer;

import dev.balsa.client.BalsaException;
import dev.balsa.client.ClientTimeoutException;
import dev.balsa.client.TopicPartition;
import dev.balsa.proto.v1.ListedOffset;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Initializes, changes and queries the positions of assigned partitions. */
final class Positions {
    private static final Logger LOG = LoggerFactory.getLogger(Positions.class);

    private final ConsumerContext context;
    private final Assignment assignment;
    private final OffsetLookups lookups;
    private final Fetcher fetcher;
    private final OffsetSearch search;
    private final ConsumerEventLoop loop;

    Positions(
            ConsumerContext context,
            Assignment assignment,
            OffsetLookups lookups,
            Fetcher fetcher,
            OffsetSearch search,
            ConsumerEventLoop loop) {
        this.context = context;
        this.assignment = assignment;
        this.lookups = lookups;
        this.fetcher = fetcher;
        this.search = search;
        this.loop = loop;
    }

    /** Creates the state of a manually assigned partition. */
    AssignedPartition initialize(TopicPartition partition) {
        AssignedPartition assigned =
                new AssignedPartition(partition, "", context.settings().checkCrcs());
        start(assigned);
        return assigned;
    }

    private void start(AssignedPartition partition) {
        if (context.settings().member() != null) {
            partition.awaitCommitted();
        } else {
            fetcher.start(partition);
        }
    }

    /**
     * Moves a manually assigned partition to the topic that has replaced its own. A broker's rejection and the metadata
     * must agree, since either alone may be stale.
     */
    void followRecreatedTopic(AssignedPartition partition) {
        if (!partition.isTopicRejected()) {
            return;
        }
        String current = context.metadata().topicId(partition.partition().topic());
        if (current.isEmpty() || current.equals(partition.topicId())) {
            return;
        }
        boolean hasRead = partition.isTopicConfirmed();
        long position = partition.position();
        OffsetQuery query = partition.pendingQuery();
        cancelLookup(partition);
        assignment.former().remember(partition);
        partition.bindTopic(current);
        if (query != null) {
            partition.seek(query);
        } else if (position == AssignedPartition.NO_POSITION) {
            start(partition);
        } else if (!hasRead || position == 0) {
            partition.seek(position);
        } else {
            restart(partition, position);
        }
    }

    private void restart(AssignedPartition partition, long oldPosition) {
        String event = "the topic of " + partition.partition() + " was deleted and created again, so position "
                + oldPosition + " is no longer valid";
        if (context.settings().reset() instanceof OffsetReset.None) {
            partition.clearPosition();
            partition.fail(new OffsetOutOfRangeException(
                    event + "; seek to continue, or set auto.offset.reset",
                    Map.of(partition.partition(), oldPosition)));
        } else {
            LOG.warn("Restarting because {}", event);
            partition.markNew();
            start(partition);
        }
    }

    /** Returns the lag, and looks up the end offset in the background if no fetch has reported it. */
    OptionalLong lag(AssignedPartition partition) {
        // Without a leader the lookup could outlive the assignment indefinitely.
        if (context.metadata().leader(partition.partition()) != null && partition.requestEndOffset()) {
            lookups.start(partition.partition(), "", new OffsetQuery.Latest(), new OffsetLookups.Receiver() {
                @Override
                public void onOffset(ListedOffset found) {
                    partition.endOffset(found.getOffset());
                }

                @Override
                public void onFailure(BalsaException failure) {
                    LOG.warn("Failed to find the end offset of {}: {}", partition.partition(), failure.getMessage());
                }
            });
        }
        return partition.lag();
    }

    /** Forgets reported errors that a commit or an append may have resolved. They recur if the cause remains. */
    void retryReported() {
        for (AssignedPartition partition : assignment.active()) {
            BalsaException failure = partition.hasUnreportedFailure() ? null : partition.failure();
            if (failure instanceof NoOffsetForPartitionException
                    && context.settings().member() != null) {
                partition.awaitCommitted();
            } else if (failure instanceof OffsetOutOfRangeException
                    && partition.position() != AssignedPartition.NO_POSITION) {
                partition.seek(partition.position());
            }
        }
    }

    void drop(AssignedPartition partition) {
        cancelLookup(partition);
        assignment.remove(partition.partition());
    }

    private void cancelLookup(AssignedPartition partition) {
        OffsetLookups.Receiver receiver = partition.lookup();
        if (receiver != null) {
            lookups.cancel(receiver);
        }
    }

    void seek(TopicPartition target, long offset) {
        if (offset < 0) {
            throw new IllegalArgumentException("offset " + offset + " is negative");
        }
        AssignedPartition partition = assignment.get(target);
        cancelLookup(partition);
        partition.seek(offset);
        partition.clearDemand();
    }

    /** @param partitions empty for all */
    void seek(Collection<TopicPartition> partitions, OffsetQuery query) {
        Collection<TopicPartition> all =
                Arguments.require(partitions, "the partitions").isEmpty() ? Set.copyOf(assignment.keys()) : partitions;
        for (TopicPartition partition : all) {
            AssignedPartition assigned = assignment.get(partition);
            cancelLookup(assigned);
            assigned.seek(query);
            assigned.clearDemand();
        }
    }

    /**
     * Returns a known position at once, leaving a wakeup pending.
     *
     * @param manual whether the partition was assigned by the application
     * @throws ClientTimeoutException on timeout
     */
    long await(AssignedPartition partition, boolean manual, Duration timeout) {
        if (partition.position() == AssignedPartition.NO_POSITION) {
            retryReported();
            // One request serves all partitions, whose positions are usually asked for next.
            assignment.all().forEach(AssignedPartition::demandPosition);
        }
        boolean known = partition.position() != AssignedPartition.NO_POSITION
                || loop.await(timeout, () -> {
                    if (manual) {
                        followRecreatedTopic(partition);
                    }
                    BalsaException failure = partition.failure();
                    if (failure != null) {
                        partition.markFailureReported();
                        throw failure;
                    }
                    return partition.position() != AssignedPartition.NO_POSITION;
                });
        if (!known) {
            throw search.timedOut("the position of " + partition.partition(), timeout);
        }
        return partition.position();
    }
}
