package dev.balsa.broker.coordinator.group.assign;

import dev.balsa.broker.coordinator.group.state.PartitionKey;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.common.error.ErrorReason;
import java.util.Collection;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeMap;

/** A partition assignment strategy. Assigns each partition of a subscribed topic to exactly one subscriber. */
public enum Assignor {
    /** Assigns contiguous ranges per topic in member order, so matching ranges of different topics share a member. */
    RANGE("range") {
        @Override
        public List<SortedSet<PartitionKey>> assign(AssignmentInput input) {
            return SimpleStrategies.range(input);
        }
    },
    /** Distributes the partitions of all topics to members in rotation. */
    ROUND_ROBIN("roundrobin") {
        @Override
        public List<SortedSet<PartitionKey>> assign(AssignmentInput input) {
            return SimpleStrategies.roundRobin(input);
        }
    },
    /** Balances as evenly as subscriptions allow while moving as few partitions as possible. */
    STICKY("sticky") {
        @Override
        public List<SortedSet<PartitionKey>> assign(AssignmentInput input) {
            return new StickyStrategy(input).assign();
        }
    };

    private static final String UNIFORM = "uniform";

    private final String wireName;

    Assignor(String wireName) {
        this.wireName = wireName;
    }

    public String wireName() {
        return wireName;
    }

    /** @return one set per member, in input order */
    public abstract List<SortedSet<PartitionKey>> assign(AssignmentInput input);

    /**
     * Resolves aliases in an assignor name. An empty name stays empty.
     *
     * @throws FailureException {@code UNSUPPORTED_ASSIGNOR}
     */
    public static String canonicalName(String name) throws FailureException {
        if (name.isEmpty()) {
            return name;
        }
        if (name.equals(UNIFORM)) {
            return STICKY.wireName;
        }
        for (Assignor assignor : values()) {
            if (assignor.wireName.equals(name)) {
                return name;
            }
        }
        throw new FailureException(
                ErrorReason.UNSUPPORTED_ASSIGNOR,
                "there is no assignor " + TopicName.quoted(name)
                        + "; use range, roundrobin, sticky or uniform, or leave it to the server");
    }

    /** Returns the assignor that most members prefer, breaking ties by name. Defaults to {@link #RANGE}. */
    public static Assignor selectByVote(Collection<String> canonicalNames) {
        TreeMap<String, Integer> votes = new TreeMap<>();
        for (String name : canonicalNames) {
            if (!name.isEmpty()) {
                votes.merge(name, 1, Integer::sum);
            }
        }
        Assignor best = RANGE;
        int maxVotes = 0;
        for (Assignor assignor : values()) {
            // The constants are declared in name order.
            int count = votes.getOrDefault(assignor.wireName, 0);
            if (count > maxVotes) {
                maxVotes = count;
                best = assignor;
            }
        }
        return best;
    }
}
