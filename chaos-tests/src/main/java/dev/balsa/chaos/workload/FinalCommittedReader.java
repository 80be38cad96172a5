package dev.balsa.chaos.workload;

import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.Request;
import dev.balsa.client.TopicPartition;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/**
 * The final read of the transactional workload. It reads each partition with read_committed up to its high watermark,
 * and then the stable offsets of each group, so it waits for all open transactions to time out.
 */
public final class FinalCommittedReader extends RawClient {
    private static final long UNKNOWN = -1;
    private static final long BACKOFF_MS = 100;

    private final Deque<TopicPartition> partitions;
    private final Deque<String> groups;
    private long end = UNKNOWN;
    private long position;

    public FinalCommittedReader(ClientProcess process, WorkloadContext context) {
        this(process, context, context.partitions());
    }

    /** @param context its partitions are those whose offsets the transactions commit */
    FinalCommittedReader(ClientProcess process, WorkloadContext context, List<TopicPartition> partitions) {
        super(process, context);
        this.partitions = new ArrayDeque<>(partitions);
        TransactionLoad load = new TransactionLoad(context.group());
        this.groups = new ArrayDeque<>(load.ids());
        groups.add(load.kafkaId());
    }

    public boolean isDone() {
        return groups.isEmpty();
    }

    /** Names the partition or group that is being read. There must be one. */
    String subject() {
        return partitions.isEmpty()
                ? "group " + groups.element()
                : partitions.element().toString();
    }

    @Override
    public void act() {
        if (!partitions.isEmpty()) {
            read(partitions.element());
        } else if (!groups.isEmpty()) {
            new RawOffsets(this, groups.element()).fetchStable(isStable -> {
                if (isStable) {
                    groups.remove();
                    endIteration();
                } else {
                    backOff();
                }
            });
        } else {
            endIteration();
        }
    }

    private void read(TopicPartition partition) {
        if (end == UNKNOWN) {
            fetchEndOffset(
                    partition,
                    offset -> {
                        end = offset;
                        endIteration();
                    },
                    failure -> backOff());
        } else if (position < end) {
            poll(partition, position, new Request.Poll(null, true, Request.NO_TRANSACTION), nextOffset -> {
                if (nextOffset == position) {
                    queryStableOffset(partition, this::backOff);
                } else {
                    position = nextOffset;
                    endIteration();
                }
            });
        } else {
            context.history().event(new HistoryEvent.Drained(partition.toString(), end, true));
            partitions.remove();
            end = UNKNOWN;
            position = 0;
            endIteration();
        }
    }

    private void backOff() {
        process.schedule(BACKOFF_MS, this::endIteration);
    }
}
