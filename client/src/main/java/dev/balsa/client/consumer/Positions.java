package dev.balsa.client.consumer;

import dev.balsa.client.ClientTimeoutException;
import dev.balsa.client.TopicPartition;
import java.time.Duration;
import java.util.Collection;
import java.util.Set;

/** Initializes, changes and queries the positions of assigned partitions. */
final class Positions {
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
    AssignedPartition initialize(TopicPartition partition, boolean fromCommitted) {
        AssignedPartition assigned =
                new AssignedPartition(partition, "", context.settings().checkCrcs());
        if (fromCommitted) {
            assigned.awaitCommitted();
        } else {
            fetcher.reset(assigned, new NoOffsetForPartitionException(partition));
        }
        return assigned;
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

    void seek(AssignedPartition partition, long offset) {
        if (offset < 0) {
            throw new IllegalArgumentException("offset " + offset + " is negative");
        }
        cancelLookup(partition);
        partition.seek(offset);
    }

    /** @param partitions empty for all */
    void seek(Collection<TopicPartition> partitions, OffsetQuery query) {
        Collection<TopicPartition> all = partitions.isEmpty() ? Set.copyOf(assignment.keys()) : partitions;
        for (TopicPartition partition : all) {
            AssignedPartition assigned = assignment.get(partition);
            cancelLookup(assigned);
            assigned.seek(query);
        }
    }

    /** @throws ClientTimeoutException on timeout */
    long await(AssignedPartition partition, Duration timeout) {
        boolean known = loop.await(timeout, () -> {
            partition.throwFailure();
            return partition.position() != AssignedPartition.NO_POSITION;
        });
        if (!known) {
            throw search.timedOut("the position of " + partition.partition(), timeout);
        }
        return partition.position();
    }
}
