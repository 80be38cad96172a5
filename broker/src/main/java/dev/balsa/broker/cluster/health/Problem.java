package dev.balsa.broker.cluster.health;

import dev.balsa.broker.controller.MetadataGroup;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.metadata.TopicName;
import java.util.Comparator;
import java.util.List;

/**
 * One cause of an unhealthy cluster, or one warning. Partitions that are affected in the same way share one problem.
 *
 * @param kind the category, such as {@code DISK_FULL}; part of the public API, so it must never change
 * @param brokerId the affected broker, or {@link #CLUSTER}
 * @param message the cause and the remedy, for operators
 */
public record Problem(Severity severity, String kind, int brokerId, String message) {
    /** The broker id of a problem that is not specific to one broker. */
    public static final int CLUSTER = -1;

    private static final int MAX_NAMED_PARTITIONS = 8;

    public enum Severity {
        /** Affects availability or durability, and makes the cluster unhealthy. */
        ERROR,
        /** Needs attention, but leaves the cluster healthy. */
        WARNING
    }

    public static Problem error(String kind, int brokerId, String message) {
        return new Problem(Severity.ERROR, kind, brokerId, message);
    }

    public static Problem warning(String kind, int brokerId, String message) {
        return new Problem(Severity.WARNING, kind, brokerId, message);
    }

    boolean isWarning() {
        return severity == Severity.WARNING;
    }

    /** Lists a few of the partitions for a message, those of internal topics last, and counts the others. */
    public static String names(List<PartitionId> partitions) {
        List<String> names = partitions.stream()
                .sorted(Comparator.comparing(
                        id -> TopicName.isInternal(id.topic()) || id.topic().equals(MetadataGroup.TOPIC)))
                .map(id -> id.topic() + "-" + id.partition())
                .toList();
        return abbreviate(names, MAX_NAMED_PARTITIONS);
    }

    /** Lists up to {@code max} of the names for a message, and counts the others. */
    public static String abbreviate(List<String> names, int max) {
        String listed = String.join(", ", names.subList(0, Math.min(names.size(), max)));
        return names.size() > max ? listed + " and " + (names.size() - max) + " more" : listed;
    }
}
