package dev.balsa.broker.mirror;

import dev.balsa.broker.cluster.health.HealthCheck;
import dev.balsa.broker.cluster.health.Problem;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.mirror.MirrorReports.Status;
import dev.balsa.proto.v1.MirrorState;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Reports the mirror topics that do not follow their source. Each kind of problem describes one of its topics. */
public record MirrorHealth(MirrorReports reports) implements HealthCheck {
    private static final int MAX_NAMED_TOPICS = 8;

    @Override
    public List<Problem> checkCluster(Cluster cluster) {
        List<Status> all = reports.all();
        return Stream.of(
                        diverged(all).map(message -> Problem.error("MIRROR_DIVERGED", Problem.CLUSTER, message)),
                        inState(all, MirrorState.MIRROR_STATE_STOPPED, "the mirror has stopped copying ")
                                .map(message -> Problem.error("MIRROR_STOPPED", Problem.CLUSTER, message)),
                        inState(all, MirrorState.MIRROR_STATE_WAITING, "the mirror is waiting to copy ")
                                .map(message -> Problem.warning("MIRROR_WAITING", Problem.CLUSTER, message)),
                        inState(
                                        all,
                                        MirrorState.MIRROR_STATE_SOURCE_WRITTEN,
                                        "the source has records beyond the promotion of ")
                                .map(message -> Problem.warning("MIRROR_SOURCE_WRITTEN", Problem.CLUSTER, message)),
                        notRunning(all).map(message -> Problem.warning("MIRROR_NOT_RUNNING", Problem.CLUSTER, message)),
                        incomplete(all).map(message -> Problem.warning("MIRROR_INCOMPLETE", Problem.CLUSTER, message)))
                .flatMap(Optional::stream)
                .toList();
    }

    private static Optional<String> inState(List<Status> all, MirrorState state, String prefix) {
        List<PartitionId> partitions = all.stream()
                .flatMap(status -> status.partitionsIn(state).stream())
                .toList();
        return all.stream()
                .filter(status -> !status.partitionsIn(state).isEmpty())
                .findFirst()
                .map(first -> prefix + Problem.names(partitions) + " (" + age(first) + "): "
                        + first.report()
                                .getPartitions(partitions.getFirst().partition())
                                .getDetail());
    }

    private static Optional<String> diverged(List<Status> all) {
        List<Status> diverged =
                all.stream().filter(status -> !status.divergence().isEmpty()).toList();
        return diverged.stream()
                .findFirst()
                .map(first -> "the copy of " + names(diverged) + " differs from its source (" + first.divergence()
                        + "); delete the copy with `balsa topic delete`, and the mirror copies it again, or run"
                        + " `balsa mirror verify --topics` for it once both sides have deleted those records");
    }

    private static Optional<String> notRunning(List<Status> all) {
        List<Status> stale = all.stream()
                .filter(status -> status.topic().isMirror() && status.isStale())
                .toList();
        return stale.stream()
                .max(Comparator.comparingLong(Status::ageMs))
                .map(oldest -> "no mirror is copying " + names(stale) + " (" + age(oldest)
                        + "); start `balsa mirror run`, or end the mirror with `balsa mirror promote`");
    }

    private static Optional<String> incomplete(List<Status> all) {
        List<Status> warned = all.stream()
                .filter(status ->
                        (status.topic().isMirror() || (status.report().getAfterPromotion() && !status.isStale()))
                                && !status.report().getWarning().isEmpty())
                .toList();
        return warned.stream()
                .findFirst()
                .map(first -> "the mirror of " + names(warned) + " is incomplete (" + age(first) + "): "
                        + first.report().getWarning());
    }

    private static String names(List<Status> topics) {
        return Problem.abbreviate(
                topics.stream().map(status -> status.topic().name()).toList(), MAX_NAMED_TOPICS);
    }

    private static String age(Status status) {
        long seconds = TimeUnit.MILLISECONDS.toSeconds(status.ageMs());
        return status.hasReport() ? "last report " + seconds + " s ago" : "no report for at least " + seconds + " s";
    }
}
