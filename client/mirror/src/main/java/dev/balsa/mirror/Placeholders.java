package dev.balsa.mirror;

import dev.balsa.client.TopicPartition;
import dev.balsa.mirror.Source.Group;
import dev.balsa.mirror.Source.Position;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Tells the copy about the groups whose first position in a partition has to wait. After a forced promotion, such a
 * group would otherwise be unknown, and with {@code auto.offset.reset=latest} skip all that it has not read.
 */
final class Placeholders {
    private final MirrorContext context;

    /** By group, the partitions in which the copy was seen to have a position or a placeholder. */
    private final Map<String, Set<TopicPartition>> present = new TreeMap<>();

    Placeholders(MirrorContext context) {
        this.context = context;
    }

    /** Lets the next round read the copy again. */
    void forget() {
        present.clear();
    }

    /** Runs one round, and returns the groups that it has checked. Those that fail are repeated in the next one. */
    List<Group> store() {
        var imports = new GroupImports(context.copy(), context.activeTopicsByName());
        var positions = new GroupPositions(context, imports.topics().keySet());
        var groups = positions.groups();
        var source = positions.atSource(groups.values()).values();
        present.keySet().retainAll(groups.keySet());
        groups.keySet()
                .removeIf(name -> present.getOrDefault(name, Set.of())
                        .containsAll(source.getOrDefault(name, Map.of()).keySet()));
        var stored = positions.onCopy(groups);
        context.tasks().forEach(groups.keySet(), name -> {
            Group group = Objects.requireNonNull(groups.get(name));
            var own = source.getOrDefault(name, Map.of());
            var copy = stored.get(name);
            Set<String> moved = GroupPositions.movedTopics(copy);
            Map<TopicPartition, Position> missing = own.keySet().stream()
                    .filter(each -> GroupPositions.wanted(group, own.get(each)) != null
                            && !copy.containsKey(each)
                            && !moved.contains(each.topic()))
                    .collect(Collectors.toMap(each -> each, _ -> GroupImports.PLACEHOLDER, (a, _) -> a, TreeMap::new));
            // The import fails as a whole for a partition that the copy has yet to get.
            Set<TopicPartition> known = new HashSet<>(own.keySet());
            known.removeIf(
                    each -> each.partition() >= imports.topic(each).partitions().size());
            missing.keySet().retainAll(known);
            imports.store(group, List.copyOf(missing.keySet()), missing, copy);
            present.put(name, known);
            return true;
        });
        return List.copyOf(groups.values());
    }
}
