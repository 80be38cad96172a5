package dev.balsa.broker.queue.leader;

import dev.balsa.broker.partition.PartitionDependencies;
import dev.balsa.broker.partition.PartitionFeature;
import dev.balsa.broker.partition.ReplicaComponent;
import dev.balsa.broker.partition.ReplicaContext;
import dev.balsa.broker.partition.state.StateSection;
import dev.balsa.broker.queue.state.QueueSection;
import java.util.Optional;

/** Adds queues to every partition replica, and holds what they share within a broker. */
public record QueueFeature(QueuePolicies policies, DeadLetterSink deadLetters, QueueMemory memory)
        implements PartitionFeature {
    @Override
    public Optional<StateSection> newSection() {
        return Optional.of(new QueueSection());
    }

    @Override
    public ReplicaComponent newComponent(ReplicaContext replica) {
        PartitionDependencies broker = replica.broker();
        return new QueuePath(new QueueHost(
                replica.group(),
                replica.log().descriptor().topicId(),
                replica.partition(),
                replica.leadership(),
                replica.reads(),
                replica.state().section(QueueSection.class),
                () -> !replica.state().loss().isPending(),
                broker.clock(),
                broker.coldReads().general(),
                broker.retention(),
                this,
                broker.branches()));
    }
}
