package dev.balsa.broker.backup.restore;

import dev.balsa.broker.backup.RunningJob;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.internal.v1.GetRestoreProgressResponse;
import dev.balsa.proto.internal.v1.RestoringReplica;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/**
 * Waits until every restored partition has a leader, which implies that a majority of its replicas is built, and until
 * the other replicas are built unless they have failed. Control thread only.
 */
final class PartitionWait {
    private static final long POLL_MS = 200;

    /** Elections that take longer are reported. */
    private static final int MAX_QUIET_POLLS = 50;

    private final RestoreDependencies dependencies;
    private final RunningJob job;
    private final RestorePlan plan;
    private final CompletableFuture<Void> result = new CompletableFuture<>();

    private int quietPolls;

    PartitionWait(RestoreDependencies dependencies, RunningJob job, RestorePlan plan) {
        this.dependencies = dependencies;
        this.job = job;
        this.plan = plan;
    }

    /** Fails with {@code OBJECT_CORRUPT} if a partition cannot be built, and also if a disk gets too full. */
    CompletableFuture<Void> run() {
        poll(dependencies.metadata().image(), 0);
        return result;
    }

    private void poll(MetadataImage image, long delayMs) {
        var _ = job.delay(delayMs)
                .thenCompose(_ -> Futures.all(dependencies.brokers().stream()
                        .filter(dependencies.isAlive()::test)
                        .map(broker -> dependencies
                                .peers()
                                .progress(broker, image.version())
                                .exceptionally(_ -> GetRestoreProgressResponse.getDefaultInstance()))
                        .toList()))
                .thenComposeAsync(reports -> Futures.of(() -> evaluate(image, reports)), job.executor())
                .whenComplete((isDone, error) -> {
                    if (error != null) {
                        result.completeExceptionally(error);
                    } else if (isDone) {
                        result.complete(null);
                    } else {
                        poll(image, POLL_MS);
                    }
                });
    }

    private boolean evaluate(MetadataImage image, List<GetRestoreProgressResponse> reports) throws FailureException {
        Set<Long> led = reports.stream()
                .flatMap(report -> report.getLedGroupsList().stream())
                .collect(Collectors.toSet());
        Map<Long, List<RestoringReplica>> building = reports.stream()
                .flatMap(report -> report.getReplicasList().stream())
                .collect(Collectors.groupingBy(RestoringReplica::getGroupId));
        List<PartitionId> waiting = new ArrayList<>();
        Optional<String> error = Optional.empty();
        long doneBytes = 0;
        for (RestorePlan.Partition partition : plan.partitions()) {
            PartitionId id = partition.id();
            long group = Objects.requireNonNull(image.partition(id.topic(), id.partition()))
                    .partition()
                    .group()
                    .value();
            List<RestoringReplica> replicas = building.getOrDefault(group, List.of());
            for (RestoringReplica replica : replicas) {
                // Even with a leader, the replica would go on to copy the partition from it.
                if (replica.getLacksSpace()) {
                    throw SpaceCheck.failure(id + ": " + replica.getError()).toException();
                }
            }
            if (led.contains(group)
                    && replicas.stream().noneMatch(replica -> replica.getError().isEmpty())) {
                doneBytes += partition.summary().getSizeBytes();
                continue;
            }
            waiting.add(id);
            doneBytes += (long) (partition.summary().getSizeBytes()
                    * replicas.stream()
                            .mapToDouble(RestoringReplica::getDoneShare)
                            .min()
                            .orElse(0));
            for (RestoringReplica replica : replicas) {
                // Only the first errors of a broker have their causes.
                if (error.isEmpty() && !replica.getError().isEmpty()) {
                    error = Optional.of(id + ": " + replica.getError());
                }
                if (replica.getPermanent() && !led.contains(group)) {
                    throw new FailureException(ErrorReason.OBJECT_CORRUPT, id + ": " + replica.getError());
                }
            }
        }
        quietPolls = building.isEmpty() ? quietPolls + 1 : 0;
        if (quietPolls > MAX_QUIET_POLLS && !waiting.isEmpty()) {
            error = Optional.of(
                    waiting.getFirst() + " has no leader; start its brokers, or cancel the restore and repeat it");
        }
        int total = plan.partitions().size();
        job.progress("restoring partitions", doneBytes, plan.sizeBytes(), total - waiting.size(), total);
        job.retrying(error);
        return waiting.isEmpty();
    }
}
