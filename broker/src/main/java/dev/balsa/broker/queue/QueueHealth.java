package dev.balsa.broker.queue;

import dev.balsa.broker.cluster.health.DivergenceHealth;
import dev.balsa.broker.cluster.health.HealthCheck;
import dev.balsa.broker.cluster.health.Problem;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.broker.queue.leader.PartitionQueues;
import java.util.List;
import java.util.Optional;

/** Reports queues that have lost their state, or cannot deliver or dead-letter records. It describes one of each. */
public record QueueHealth(QueueSampler sampler) implements HealthCheck {
    @Override
    public List<Problem> checkBroker(int brokerId) {
        return sampler.replicas().all().stream()
                .flatMap(replica -> PartitionQueues.of(replica).lostState().stream())
                .limit(1)
                .map(loss -> DivergenceHealth.problem(brokerId, loss.message()))
                .toList();
    }

    @Override
    public Optional<Probe> startProbe(int brokerId) {
        return Optional.of(new Probe(
                sampler.sample().thenApply(samples -> findStalled(brokerId, samples)),
                stalled(
                        brokerId,
                        "the queues of broker " + brokerId + " did not report in time; check its disk and its load")));
    }

    private static List<Problem> findStalled(int brokerId, List<QueueSampler.Sample> samples) {
        List<QueueSampler.Sample> stalled = samples.stream()
                .filter(sample -> sample.stats().problem().isPresent())
                .toList();
        if (stalled.isEmpty()) {
            return List.of();
        }
        QueueSampler.Sample first = stalled.getFirst();
        String message = "the queue of group " + TopicName.quoted(first.queue().group()) + " on " + first.partition()
                + (stalled.size() > 1 ? " (one of " + stalled.size() + " affected)" : "") + ": "
                + first.stats().problem().orElseThrow();
        return List.of(stalled(brokerId, message));
    }

    private static Problem stalled(int brokerId, String message) {
        return Problem.warning("QUEUE_STALLED", brokerId, message);
    }
}
