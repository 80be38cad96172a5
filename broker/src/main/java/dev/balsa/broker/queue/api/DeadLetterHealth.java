package dev.balsa.broker.queue.api;

import dev.balsa.broker.api.access.Access;
import dev.balsa.broker.api.access.Enforcement;
import dev.balsa.broker.cluster.health.HealthCheck;
import dev.balsa.broker.cluster.health.Problem;
import dev.balsa.broker.config.GroupOptions;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.QueueImage;
import dev.balsa.broker.metadata.ShareOptions;
import dev.balsa.broker.metadata.TopicName;
import java.util.List;

/**
 * While this broker only logs denials, reports a queue whose dead letters the ACLs would stop. The audit log shows that
 * only once a record fails, which may be long after the operator has enabled the ACLs.
 */
record DeadLetterHealth(DeadLetterRights rights) implements HealthCheck {
    @Override
    public List<Problem> checkCluster(HealthCheck.Cluster cluster) {
        if (rights.accessControl().settings().enforcement() != Enforcement.LOG_ONLY) {
            return List.of();
        }
        MetadataImage image = cluster.image();
        for (QueueImage queue : image.queues().all()) {
            String source = image.topicOf(queue).name();
            String target = ShareOptions.get(image, queue.group(), GroupOptions.DEAD_LETTER_TOPIC);
            try {
                if (!target.isEmpty() && !target.equals(source)) {
                    var _ = rights.check(image, queue.group(), source, target, Access::isGranted);
                }
            } catch (FailureException e) {
                return List.of(Problem.warning(
                        "DEAD_LETTERS_UNAUTHORIZED",
                        Problem.CLUSTER,
                        "once ACLs are enforced, group " + TopicName.quoted(queue.group())
                                + " cannot use its dead-letter topic: "
                                + e.failure().message()));
            }
        }
        return List.of();
    }
}
