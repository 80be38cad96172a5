package dev.balsa.broker.metadata;

import dev.balsa.broker.config.GroupOptions;
import java.util.Optional;

/**
 * The client that last set a group's dead-letter topic. Brokers write the group's dead letters with its rights.
 *
 * @param host its IP address at that time, which ACLs can restrict; empty if unknown
 */
public record DeadLetterOwner(String principal, String host) {
    /**
     * The owner is stored among the group's options, so that it is changed, backed up and restored with them. No option
     * has this name, so clients can neither set nor read it.
     */
    public static final String KEY = "errors.deadletterqueue.owner";

    /** Has set the options that a mirror has copied. The source does not reveal who has set them there. */
    public static final DeadLetterOwner UNKNOWN = new DeadLetterOwner("unknown", "");

    /** Returns the key under which the client that has set the dead-letter topic or a failure option is stored. */
    public static String keyOf(String option) {
        return option.equals(GroupOptions.DEAD_LETTER_TOPIC.name()) ? KEY : KEY + "." + option;
    }

    public static Optional<DeadLetterOwner> of(MetadataImage image, String group) {
        return of(image, group, GroupOptions.DEAD_LETTER_TOPIC.name());
    }

    /** Returns the client that has last set the dead-letter topic, or an option that can make records fail. */
    public static Optional<DeadLetterOwner> of(MetadataImage image, String group, String option) {
        return Optional.ofNullable(image.configs(ConfigScope.group(group)).get(keyOf(option)))
                .map(text -> text.split(" ", 2))
                .map(parts -> new DeadLetterOwner(parts[1], parts[0]));
    }

    /** Returns the value of {@link #KEY}. */
    public String encode() {
        return host + " " + principal;
    }
}
