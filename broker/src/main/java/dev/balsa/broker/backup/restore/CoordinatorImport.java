package dev.balsa.broker.backup.restore;

import dev.balsa.broker.api.Failures;
import dev.balsa.broker.backup.RunningJob;
import dev.balsa.broker.controller.CommandResult;
import dev.balsa.broker.controller.ControllerCommand;
import dev.balsa.broker.coordinator.Coordinator;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.error.LeaderAndEpoch;
import dev.balsa.broker.metadata.PartitionImage;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.proto.internal.v1.CoordinatorRows;
import dev.balsa.proto.internal.v1.GroupOffsetRow;
import dev.balsa.proto.internal.v1.ImportRowsResponse;
import dev.balsa.proto.internal.v1.StoredObject;
import dev.balsa.raft.RaftGroupId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Sends the offsets and transactional ids of a backup to this cluster's coordinators, one object at a time. */
record CoordinatorImport(RestoreDependencies dependencies, RunningJob job, RestoreTasks tasks, RestorePlan plan) {
    /** A call is repeated as a whole, so it must fit into the queues of a busy coordinator. */
    private static final int ROWS_PER_CALL = 500;

    CompletableFuture<Void> run() {
        job.phase("restoring offsets and transactional ids");
        return importAll(plan.groups(), dependencies.groupTopic())
                .thenCompose(_ -> importAll(plan.transactions(), dependencies.transactionTopic()));
    }

    private CompletableFuture<Void> importAll(
            List<StoredObject> objects, ControllerCommand.CreateInternalTopic create) {
        if (objects.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        return tasks.run(() -> job.submit(create)).thenCompose(reply -> {
            TopicImage topic = ((CommandResult.TopicChanged) reply.result()).topic();
            return tasks.forEach(
                    objects,
                    1,
                    object -> tasks.onStore(store -> split(store.read(object, CoordinatorRows.parser()), topic))
                            .thenCompose(parts -> tasks.forEach(
                                    List.copyOf(parts.entrySet()),
                                    RestoreTasks.PARALLELISM,
                                    part -> sendInSlices(
                                            part.getKey(), part.getValue().build()))));
        });
    }

    /**
     * The internal topic may have another number of partitions than the original's. Drops offsets of deleted topics.
     */
    private Map<RaftGroupId, CoordinatorRows.Builder> split(CoordinatorRows rows, TopicImage topic) {
        Map<RaftGroupId, CoordinatorRows.Builder> parts = new TreeMap<>();
        List<PartitionImage> partitions = topic.partitions();
        Function<String, CoordinatorRows.Builder> partOf = key -> parts.computeIfAbsent(
                partitions.get(Coordinator.partitionOf(key, partitions.size())).group(),
                _ -> CoordinatorRows.newBuilder());
        for (GroupOffsetRow row : rows.getOffsetsList()) {
            UUID topicId = plan.topicIds().get(row.getTopicId());
            if (topicId != null) {
                partOf.apply(row.getGroup()).addOffsets(row.toBuilder().setTopicId(topicId.toString()));
            }
        }
        rows.getTransactionalIdsList().forEach(id -> partOf.apply(id.getName()).addTransactionalIds(id));
        return parts;
    }

    private CompletableFuture<Void> sendInSlices(RaftGroupId coordinator, CoordinatorRows rows) {
        List<CoordinatorRows.Builder> slices = new ArrayList<>();
        RestoreTasks.batches(rows.getOffsetsList(), _ -> 1, ROWS_PER_CALL)
                .forEach(offsets -> slices.add(CoordinatorRows.newBuilder().addAllOffsets(offsets)));
        RestoreTasks.batches(rows.getTransactionalIdsList(), _ -> 1, ROWS_PER_CALL)
                .forEach(ids -> slices.add(CoordinatorRows.newBuilder().addAllTransactionalIds(ids)));
        return tasks.forEach(slices, 1, slice -> send(coordinator, slice.build()));
    }

    private CompletableFuture<ImportRowsResponse> send(RaftGroupId coordinator, CoordinatorRows rows) {
        return tasks.run(() -> {
            LeaderAndEpoch leader = dependencies.leaders().leader(coordinator);
            return leader.isKnown()
                    ? dependencies.peers().importRows(leader.leaderId(), coordinator, rows)
                    : Futures.failed(Failures.noLeader("a coordinator has no leader at the moment"));
        });
    }
}
