package dev.balsa.chaos.plan;

import dev.balsa.simulation.engine.Randomness;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumSet;
import java.util.Locale;
import java.util.Optional;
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
    /** The survivor has every committed entry. */
    FORCED_RECOVERY(0.08),
    /** The survivor lags by up to 3 s. */
    LOSSY_RECOVERY(0.2),
    UNWITNESSED_ROLLBACK(0.1),
    STRAY_COPY(0.15),
    TIERING(0.25),
    BACKUPS(0.2),
    /** Only with tiering or backups. */
    STORE_FAULTS(0.7),
    /** Only with backups. */
    CLUSTER_RESTORE(0.4),
    QUEUES(0.3),
    /** The clients that the history lists pause for a fifth of their usual time. */
    HIGH_RATE(0.04),
    /** The brokers have a Kafka listener, and clients that use it. */
    KAFKA(0.15),
    /** Idle producers, transactional ids and offsets expire within seconds. */
    SHORT_EXPIRY(0.2),
    /** Graceful shutdowns of some brokers, or of all in turn. */
    RESTARTS(0.3),
    /** The files of one broker at a time are corrupted. */
    CORRUPTION(0.2),
    /** Only with tiering or backups. */
    STORE_HANGS(0.5),
    /** Only with tiering or backups. */
    OBJECT_CORRUPTION(0.5),
    /** Objects are lost or hidden. Only with tiering or backups. */
    OBJECT_LOSS(0.4),
    /** Only with tiering or backups. */
    STORE_FORK(0.45),
    /** Worker threads pause between file operations, while their event loop runs. */
    WORKER_PAUSES(0.7),
    /** Replicas halt, and are reopened or rebuilt. */
    HALTS(0.25),
    /** Work takes CPU time, and floods meet brokers that are short of CPU or bandwidth. */
    OVERLOAD(0.1),
    /** After the faults, links between brokers stay broken until every broker has served every kind of request. */
    PARTIAL_PARTITION(0.2),
    /** Mirrors copy topics and groups from a model of Kafka, until a promotion. */
    MIRROR(0.2),
    /** Whole replica sets move away and back, and faults hit their copies. */
    RELOCATIONS(0.25),
    /** The main topic has any number of replicas, but at least three if the seed loses disks. */
    REPLICA_COUNTS(0.5),
    /** The pacer has few permits, and replication proceeds in small steps. */
    SMALL_LIMITS(0.4),
    SEVERAL_LOOPS(0.4),
    /** Brokers stay down until every partition that has a majority has served. */
    LASTING_OUTAGE(0.25),
    /** Every broker is asked for its high watermarks, also after it was deposed. */
    LEASE_READS(0.25),
    /** One disk at a time is replaced by an empty one. */
    WIPES(0.05),
    /** Every round trip between one broker and the others exceeds the heartbeat interval. Drawn by the fast mix. */
    DISTANT_BROKER(0);

    private final double probability;

    Feature(double probability) {
        this.probability = probability;
    }

    /** Draws a subset. Omitting features exposes bugs that they would mask. */
    public static Set<Feature> draw(long seed) {
        return draw(seed, Set.of());
    }

    /** Draws a subset that includes these features. */
    public static Set<Feature> draw(long seed, Set<Feature> required) {
        Set<Feature> drawn = EnumSet.noneOf(Feature.class);
        drawn.addAll(required);
        for (Feature candidate : values()) {
            // A stream for each feature, so that a new one does not change which others a seed draws.
            if (Randomness.stream(seed, "feature-" + candidate.text()).chance(candidate.probability)
                    && candidate.appliesTo(drawn)) {
                drawn.add(candidate);
            }
        }
        return Collections.unmodifiableSet(drawn);
    }

    public static Optional<Feature> ofText(String text) {
        return Arrays.stream(values())
                .filter(feature -> feature.text().equals(text))
                .findFirst();
    }

    /** Whether the features that this one needs are among these. */
    public boolean appliesTo(Set<Feature> drawn) {
        return switch (this) {
            case STORE_FAULTS, STORE_HANGS, OBJECT_CORRUPTION, OBJECT_LOSS, STORE_FORK ->
                drawn.contains(TIERING) || drawn.contains(BACKUPS);
            case CLUSTER_RESTORE -> drawn.contains(BACKUPS);
            default -> true;
        };
    }

    /** Whether the feature needs the topics whose options let records expire. */
    public boolean deletesRecords() {
        return this == TIME_RETENTION || this == SIZE_RETENTION || this == OPTION_CHANGES;
    }

    /** Whether the feature's faults destroy what a broker has stored, so that a partition needs three replicas. */
    public boolean losesDisks() {
        return switch (this) {
            case WIPES, OPERATOR_FAULTS, FORCED_RECOVERY, LOSSY_RECOVERY, UNWITNESSED_ROLLBACK, CORRUPTION -> true;
            default -> false;
        };
    }

    /** Returns the name in result lines. */
    public String text() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
