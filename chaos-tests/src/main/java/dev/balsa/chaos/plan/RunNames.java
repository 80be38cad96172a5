package dev.balsa.chaos.plan;

/**
 * The names of the topics, groups and transactional ids of a run against a lab cluster.
 *
 * @param topic the main topic; every other name is this one, a hyphen and a suffix
 */
public record RunNames(String topic) {
    /** The names in plans, and in a run that has only one round. */
    public static final RunNames PLANNED = new RunNames("chaos");

    /** Returns the names of a round that shares its cluster with others, such as {@code chaos7}. */
    public static RunNames ofRound(int number) {
        return new RunNames(PLANNED.topic + number);
    }

    public String group() {
        return topic + "-group";
    }

    /** Returns the name that a partition, group or transactional id of a plan has here. */
    public String ofPlanned(String name) {
        return topic + name.substring(PLANNED.topic.length());
    }
}
