package dev.balsa.client.net;

import dev.balsa.client.InvalidTopicException;
import java.util.regex.Pattern;

/** Rejects names that no topic can have, which metadata responses do not tell from topics that do not exist yet. */
public final class TopicNames {
    private static final Pattern LEGAL_NAME =
            Pattern.compile("(?!(?:__groups|__transactions|__metadata|\\.{1,2})$)[a-zA-Z0-9._-]{1,249}");
    private static final int MAX_ECHOED_CHARS = 60;

    private TopicNames() {}

    /** @throws InvalidTopicException if the name is illegal or reserved for internal topics */
    public static void check(String topic) {
        if (!LEGAL_NAME.matcher(topic).matches()) {
            String shown = topic.length() > MAX_ECHOED_CHARS ? topic.substring(0, MAX_ECHOED_CHARS) + "..." : topic;
            throw new InvalidTopicException(
                    "topic name '" + shown + "' is illegal; use 1 to 249 of a-z, A-Z, 0-9, '.', '_' and '-', but not"
                            + " \".\", \"..\" or the name of an internal topic",
                    true);
        }
    }
}
