package dev.balsa.client.admin;

import dev.balsa.proto.v1.CreateQueueRequest;
import dev.balsa.proto.v1.DeleteQueueRequest;
import dev.balsa.proto.v1.DescribeQueueRequest;
import dev.balsa.proto.v1.ListQueuesRequest;
import dev.balsa.proto.v1.QueueServiceGrpc;
import dev.balsa.proto.v1.QueueStart;
import dev.balsa.proto.v1.Reason;
import dev.balsa.proto.v1.RedriveQueueRequest;
import dev.balsa.proto.v1.ResetQueueRequest;
import java.util.Collection;
import java.util.List;
import java.util.function.LongConsumer;

/**
 * Administers queues (share groups, KIP-932). Their options are {@linkplain ConfigAdmin.Scope#GROUP group options}.
 * Calls block, retry and fail like those of {@link BalsaAdmin}. Thread-safe.
 */
public final class QueueAdmin {
    private static final int REDRIVE_PAGE_RECORDS = 500;

    /** The first record of a new queue. */
    public enum Start {
        /** As the group option {@code share.auto.offset.reset} says. */
        DEFAULT,
        EARLIEST,
        LATEST
    }

    /**
     * The numbers of records that a redrive has read from the dead-letter topic.
     *
     * @param skipped all that were not sent back, including those that do not name the group
     * @param unverified those of the skipped that name the group, but that no Balsa broker has written
     * @param fromDeletedTopics those of the skipped whose topic was deleted and created again
     */
    public record Redrive(long redriven, long skipped, long unverified, long fromDeletedTopics) {}

    private final BrokerCalls calls;

    QueueAdmin(BrokerCalls calls) {
        this.calls = calls;
    }

    /**
     * Creates a queue before its first consumer does.
     *
     * @return false if it existed, which is also the case if a lost attempt of this call has created it
     */
    public boolean create(String group, String topic, Start start) {
        var request = CreateQueueRequest.newBuilder().setGroup(group).setTopic(topic);
        request.setStart(
                switch (start) {
                    case DEFAULT -> QueueStart.QUEUE_START_UNSPECIFIED;
                    case EARLIEST -> QueueStart.QUEUE_START_EARLIEST;
                    case LATEST -> QueueStart.QUEUE_START_LATEST;
                });
        return calls.call(QueueServiceGrpc.getCreateQueueMethod(), request.build())
                .getCreated();
    }

    /** Returns the queues that the caller may describe, ordered by group and topic. */
    public List<QueueDescription> list() {
        var request = ListQueuesRequest.newBuilder().setIncludeCounts(true).build();
        return calls.call(QueueServiceGrpc.getListQueuesMethod(), request).getQueuesList().stream()
                .map(QueueAdmin::description)
                .toList();
    }

    /**
     * Returns a group's queues with their partitions. Fails with {@code UNKNOWN_GROUP}.
     *
     * @param topic empty for all
     */
    public List<QueueDescription> describe(String group, String topic) {
        var request = DescribeQueueRequest.newBuilder()
                .setGroup(group)
                .setTopic(topic)
                .build();
        return calls.call(QueueServiceGrpc.getDescribeQueueMethod(), request).getQueuesList().stream()
                .map(QueueAdmin::description)
                .toList();
    }

    /**
     * Moves a queue to another offset, and forgets its unfinished records. Fails with {@code GROUP_NOT_EMPTY} while the
     * group has Kafka members. A partition with a locked record or an unwritten dead letter reports a problem.
     *
     * @param partitions empty for all
     * @throws IllegalArgumentException if the target is relative to a committed offset, which a queue lacks
     */
    public List<QueueReset> reset(
            String group, String topic, Collection<Integer> partitions, OffsetTarget target, boolean dryRun) {
        var request = ResetQueueRequest.newBuilder()
                .setGroup(group)
                .setTopic(topic)
                .addAllPartitions(partitions)
                .setValidateOnly(dryRun);
        if (target instanceof OffsetTarget.Earliest) {
            request.setEarliest(true);
        } else if (target instanceof OffsetTarget.Latest) {
            request.setLatest(true);
        } else if (target instanceof OffsetTarget.Offset to) {
            request.setOffset(to.offset());
        } else if (target instanceof OffsetTarget.At at) {
            request.setTimestampMs(at.time().toEpochMilli());
        } else if (target instanceof OffsetTarget.Ago ago) {
            request.setDurationMs(ago.age().toMillis());
        } else {
            throw new IllegalArgumentException("a queue has no committed offset; name an offset or a time");
        }
        return calls.call(QueueServiceGrpc.getResetQueueMethod(), request.build()).getPartitionsList().stream()
                .map(reset -> new QueueReset(
                        reset.getPartition(),
                        reset.getOldStartOffset(),
                        reset.getNewStartOffset(),
                        reset.getError().getMessage()))
                .toList();
    }

    /**
     * Deletes a queue; its topic keeps the records. Fails with {@code UNKNOWN_GROUP} or {@code GROUP_NOT_EMPTY}.
     *
     * @param topic empty to delete the group with all its queues
     */
    public void delete(String group, String topic) {
        var request =
                DeleteQueueRequest.newBuilder().setGroup(group).setTopic(topic).build();
        calls.delete(QueueServiceGrpc.getDeleteQueueMethod(), request, Reason.REASON_UNKNOWN_GROUP);
    }

    /**
     * Appends the group's dead letters to the partitions that they came from, at least once. Omits those that an
     * earlier call has sent back, and those written during this one. The client's timeouts apply to each step.
     *
     * @param onProgress receives the number so far, on this thread, after each step
     * @return the totals. Neither they nor {@code maxRecords} counts a step whose response was lost.
     */
    public Redrive redrive(String group, long maxRecords, LongConsumer onProgress) {
        return redrive(group, maxRecords, /* overwrite= */ false, onProgress);
    }

    /**
     * Like {@link #redrive(String, long, LongConsumer)}, which stops at a dead letter of a compacted topic.
     *
     * @param overwrite also sends those back, although they replace newer values of their keys and undo deletions
     */
    public Redrive redrive(String group, long maxRecords, boolean overwrite, LongConsumer onProgress) {
        calls.discoverBrokers();
        var request = RedriveQueueRequest.newBuilder().setGroup(group).setOverwrite(overwrite);
        long total = 0;
        long skipped = 0;
        long unverified = 0;
        long fromDeletedTopics = 0;
        while (total < maxRecords) {
            request.setMaxRecords((int) Math.min(REDRIVE_PAGE_RECORDS, maxRecords - total));
            var page = calls.call(QueueServiceGrpc.getRedriveQueueMethod(), request.build());
            total += page.getRedriven();
            skipped += page.getSkipped();
            unverified += page.getUnverified();
            fromDeletedTopics += page.getFromDeletedTopics();
            onProgress.accept(total);
            if (page.getNextPageToken().isEmpty()) {
                break;
            }
            request.setPageToken(page.getNextPageToken());
        }
        return new Redrive(total, skipped, unverified, fromDeletedTopics);
    }

    private static QueueDescription description(dev.balsa.proto.v1.Queue queue) {
        return new QueueDescription(
                queue.getGroup(),
                queue.getTopic(),
                queue.getKeyOrdered(),
                queue.getDeadLetterTopic(),
                counts(queue.getCounts()),
                queue.getUnavailablePartitions(),
                queue.getPartitionsList().stream()
                        .map(each -> new QueueDescription.Partition(
                                each.getPartition(),
                                each.getStartOffset(),
                                each.getEndOffset(),
                                each.hasError() ? null : counts(each.getCounts()),
                                each.hasError() ? each.getError().getMessage() : each.getProblem()))
                        .toList(),
                queue.getRedrive());
    }

    private static QueueCounts counts(dev.balsa.proto.v1.QueueCounts counts) {
        return new QueueCounts(
                counts.getBacklog(),
                counts.getLocked(),
                counts.getDelayed(),
                counts.getBlocked(),
                counts.getDeadLettering(),
                counts.getOldestAgeMs(),
                counts.getAccepted(),
                counts.getDeadLettered(),
                counts.getDropped(),
                counts.getExpired(),
                counts.getRedelivered());
    }
}
