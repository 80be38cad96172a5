package dev.balsa.broker.api.produce;

import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.access.Access;
import dev.balsa.broker.api.access.AccessControl;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.Resource;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Ends a produce stream whose principal loses its password, or the right to every topic that the stream has written to.
 * A stream carries the writes to many topics, so losing one of them only fails its writes. Calls must not be
 * concurrent.
 */
final class ProduceStreamWatch {
    /** A stream with more topics ends only with its password. */
    private static final int MAX_TOPICS = 100;

    private final AccessControl control;
    private final RequestContext context;
    private final Consumer<Failure> onRevoked;
    private final Set<Resource> topics = ConcurrentHashMap.newKeySet();
    private boolean isStarted;

    ProduceStreamWatch(AccessControl control, RequestContext context, Consumer<Failure> onRevoked) {
        this.control = control;
        this.context = context;
        this.onRevoked = onRevoked;
    }

    /**
     * Notes the topics of the stream's next request.
     *
     * @throws FailureException as {@link AccessControl#of}
     */
    void onRequest(Stream<String> topicNames) throws FailureException {
        Access access = control.of(context);
        if (access.isRestricted()) {
            topicNames
                    .filter(name -> name.length() <= TopicName.MAX_LENGTH)
                    .map(Resource::topic)
                    .forEach(topic -> {
                        if (topics.size() <= MAX_TOPICS
                                && !topics.contains(topic)
                                && access.allows(AclOperation.WRITE, topic)) {
                            topics.add(topic);
                        }
                    });
        }
        if (!isStarted) {
            isStarted = true;
            context.memory().whenClosed(control.watch(access, this::requireSomeTopic, onRevoked)::close);
        }
    }

    private void requireSomeTopic(Access access) throws FailureException {
        List<Resource> used = List.copyOf(topics);
        if (!used.isEmpty()
                && used.size() <= MAX_TOPICS
                && used.stream().noneMatch(topic -> access.allows(AclOperation.WRITE, topic))) {
            access.require(AclOperation.WRITE, used.getFirst());
        }
    }
}
