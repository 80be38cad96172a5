package dev.balsa.chaos.plan;

import dev.balsa.simulation.engine.Randomness;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/** A workload or a family of faults that a seed of the cluster simulator may draw. */
public enum Feature {
    PRODUCE(0.3),
    STREAMS(0.5),
    GROUPS(0.35),
    CLASSIC_GROUPS(0.25),
    TRANSACTIONS(0.35),
    COMPACTION(0.2),
    IDLE(0.15),
    FETCH_SESSIONS(0.4),
    FOLLOWER_READS(0.4),
    TOPIC_CHURN(0.2),
    ACCESS_CHURN(0.15),
    MOVES(0.4),
    MEMBERSHIP(0.15),
    /** Replicas bypass the journal even if they lag only slightly. */
    SEGMENT_COPIES(0.6),
    TIME_RETENTION(0.5),
    SIZE_RETENTION(0.4),
    OPTION_CHANGES(0.5),
    /** Clocks of a minority are wrong by up to a year. */
    WRONG_CLOCKS(0.5),
    /** Any number of clocks jump by up to an hour. */
    CLOCK_JUMPS(0.15),
    METADATA_CUTS(0.45),
    DELAYS(0.3),
    OPERATOR_FAULTS(0.25),
    FORCED_RECOVERY(0.2),
    UNWITNESSED_ROLLBACK(0.15),
    STRAY_COPY(0.2),
    TIERING(0.25),
    BACKUPS(0.2),
    /** Only with tiering or backups. */
    STORE_FAULTS(0.7),
    /** Only with backups. */
    CLUSTER_RESTORE(0.4),
    QUEUES(0.3);

    private final double probability;

    Feature(double probability) {
        this.probability = probability;
    }

    /** Draws a subset without conflicts. Omitting features exposes bugs that they would mask. */
    public static Set<Feature> draw(long seed) {
        return draw(seed, Set.of());
    }

    /** Draws a subset that includes these features. */
    public static Set<Feature> draw(long seed, Set<Feature> required) {
        Randomness random = Randomness.stream(seed, "features");
        List<Feature> candidates = new ArrayList<>(EnumSet.range(PRODUCE, STRAY_COPY));
        random.shuffle(candidates);
        // Last, so that they do not change which other features a seed draws.
        candidates.addAll(EnumSet.range(TIERING, QUEUES));
        Set<Feature> drawn = EnumSet.noneOf(Feature.class);
        drawn.addAll(required);
        for (Feature candidate : candidates) {
            if (random.chance(candidate.probability)
                    && candidate.appliesTo(drawn)
                    && drawn.stream().noneMatch(other -> candidate.excludes(other) || other.excludes(candidate))) {
                drawn.add(candidate);
            }
        }
        return Collections.unmodifiableSet(drawn);
    }

    private boolean appliesTo(Set<Feature> drawn) {
        return switch (this) {
            case STORE_FAULTS -> drawn.contains(TIERING) || drawn.contains(BACKUPS);
            case CLUSTER_RESTORE -> drawn.contains(BACKUPS);
            default -> true;
        };
    }

    private boolean excludes(Feature other) {
        return switch (this) {
            // Time limits hold only while a majority of the clocks is right.
            case CLOCK_JUMPS -> other == WRONG_CLOCKS || other.deletesRecords();
            // Membership changes must end with the preferred leaders.
            case MOVES -> other == MEMBERSHIP;
            // It may lose acknowledged writes and quarantine intact data, which the checkers of these do not excuse.
            case UNWITNESSED_ROLLBACK ->
                other.deletesRecords()
                        || EnumSet.of(CLASSIC_GROUPS, TRANSACTIONS, COMPACTION, MEMBERSHIP, STRAY_COPY, BACKUPS, QUEUES)
                                .contains(other);
            default -> false;
        };
    }

    /** Whether the feature needs the topics whose options let records expire. */
    public boolean deletesRecords() {
        return this == TIME_RETENTION || this == SIZE_RETENTION || this == OPTION_CHANGES;
    }

    /** Returns the name in result lines. */
    public String text() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
