package dev.balsa.kafka.admin;

import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.metadata.TopicName;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The partitions of a request in which a null list of topics selects all. */
final class PartitionSelection {
    private PartitionSelection() {}

    /** Returns null if the request selects all. */
    static <T> @Nullable List<PartitionId> named(
            @Nullable Collection<T> topics, Function<T, String> name, Function<T, List<Integer>> partitions) {
        return topics == null
                ? null
                : topics.stream()
                        .flatMap(topic -> partitions.apply(topic).stream()
                                .map(index -> new PartitionId(name.apply(topic), index)))
                        .toList();
    }

    /** Internal topics must be named, as in a Metadata request: tools match the two responses. */
    static Predicate<PartitionId> filter(@Nullable List<PartitionId> named) {
        return named == null ? partition -> !TopicName.isInternal(partition.topic()) : new HashSet<>(named)::contains;
    }
}
