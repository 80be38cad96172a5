package dev.balsa.chaos.workload;

import dev.balsa.mirror.MirrorSettings;
import dev.balsa.mirror.Selection;
import dev.balsa.simulation.engine.Randomness;
import java.util.List;
import java.util.regex.Pattern;

/**
 * The arguments of a mirror command that select what it covers. All lists have regular expressions.
 *
 * @param topics empty for all
 */
record MirrorScope(List<String> topics, List<String> excludedTopics, List<String> excludedGroups, boolean hasAcls) {
    private static final MirrorSettings.Tuning TUNING = new MirrorSettings.Tuning(
            /* intervalMs= */ 1_000, /* stallMs= */ 2_000, /* batchBytes= */ 16 << 10, /* bufferBytes= */ 1 << 20);

    static MirrorScope draw(Randomness random, boolean hasAcls) {
        List<String> one = List.of(random.pick(Application.TOPICS.subList(0, 3)));
        List<String> groups = random.chance(0.15) ? List.of(random.pick(Application.GROUPS)) : List.of();
        return switch (random.between(0, 6)) {
            case 0, 1 -> new MirrorScope(one, List.of(), groups, hasAcls);
            case 2 -> new MirrorScope(List.of(Application.PREFIX + ".*"), List.of(), groups, hasAcls);
            case 3 -> new MirrorScope(List.of(), one, groups, hasAcls);
            default -> new MirrorScope(List.of(), List.of(), groups, hasAcls);
        };
    }

    boolean hasTopic(String topic) {
        return (topics.isEmpty() || topics.stream().anyMatch(topic::matches))
                && excludedTopics.stream().noneMatch(topic::matches);
    }

    boolean has(SiteSnapshot.Reading reading) {
        return hasTopic(reading.partition().topic()) && excludedGroups.stream().noneMatch(reading.group()::matches);
    }

    MirrorSettings settings() {
        return new MirrorSettings(
                new Selection(patterns(topics), patterns(excludedTopics)),
                new Selection(List.of(), patterns(excludedGroups)),
                hasAcls,
                /* copiesQuotas= */ false,
                MirrorSettings.Writes.DEFAULT,
                TUNING);
    }

    private static List<Pattern> patterns(List<String> expressions) {
        return expressions.stream().map(Pattern::compile).toList();
    }
}
