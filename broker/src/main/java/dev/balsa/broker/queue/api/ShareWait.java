package dev.balsa.broker.queue.api;

import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.QueueImage;
import dev.balsa.broker.metadata.TopicImage;
import java.util.concurrent.TimeUnit;

/**
 * Decides how long a share fetch waits. A session has one request at a time, so a waiting fetch can keep its client
 * from more urgent work. The wait is then at most the time since the last delivery, so it doubles with each request.
 */
final class ShareWait {
    private static final long MIN_NANOS = TimeUnit.MILLISECONDS.toNanos(5);
    private static final long MAX_ITERATION_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private ShareWait() {}

    static long nanos(
            ShareSession.Iteration iteration, ShareFetchApi.Bounds bounds, MetadataImage image, long nowNanos) {
        long requestedNanos = TimeUnit.MILLISECONDS.toNanos(bounds.maxWaitMs());
        long shortNanos =
                Math.min(requestedNanos, Math.max(MIN_NANOS, iteration.session().nanosSinceDelivery(nowNanos)));
        // With a record limit, a client asks one broker at a time, while records may be waiting at the others.
        if (bounds.isRecordLimit() && mayUseOtherBrokers(iteration, image)) {
            return Math.min(shortNanos, MAX_ITERATION_NANOS);
        }
        // With key order, the very records that the fetch waits for may depend on these acknowledgements.
        return iteration.session().awaitsAcknowledgements() ? shortNanos : requestedNanos;
    }

    static boolean mayUseOtherBrokers(ShareSession.Iteration iteration, MetadataImage image) {
        int partitions = 0;
        for (QueueImage queue : image.queues().ofGroup(iteration.session().group())) {
            TopicImage topic = image.topic(queue.topicId());
            partitions += topic == null ? 0 : topic.partitions().size();
        }
        return image.brokers().size() > 1 && partitions > iteration.partitions().size();
    }
}
