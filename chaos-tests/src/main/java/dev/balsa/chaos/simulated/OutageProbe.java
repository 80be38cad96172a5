package dev.balsa.chaos.simulated;

import dev.balsa.chaos.workload.ClientProcess;
import dev.balsa.chaos.workload.RawClient;
import dev.balsa.chaos.workload.WorkloadContext;
import dev.balsa.client.TopicPartition;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.GetMetadataRequest;
import dev.balsa.proto.v1.ListOffsetsRequest;
import dev.balsa.proto.v1.MetadataServiceGrpc;
import dev.balsa.proto.v1.ProduceRequest;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import java.util.Set;

/**
 * Keeps asking one broker for the partitions that no broker has served yet, and so also is the waiting client of those
 * that cannot be served. It writes to a partition, or reads its end offset linearizably if the history lists its
 * records.
 */
final class OutageProbe extends RawClient {
    private static final int WRITE_TIMEOUT_MS = 500;

    private final Set<TopicPartition> unserved;

    /** @param unserved shared with the probes of the other brokers, each of which removes what its broker serves */
    OutageProbe(ClientProcess process, WorkloadContext context, Set<TopicPartition> unserved) {
        super(process, context);
        this.unserved = unserved;
    }

    @Override
    public void act() {
        var metadata = GetMetadataRequest.newBuilder();
        var writes = ProduceRequest.newBuilder().setNoForward(true).setTimeoutMs(WRITE_TIMEOUT_MS);
        var reads = ListOffsetsRequest.newBuilder().setNoForward(true);
        unserved.stream().map(TopicPartition::topic).distinct().forEach(metadata::addTopics);
        for (TopicPartition partition : unserved) {
            var target = dev.balsa.proto.v1.TopicPartition.newBuilder()
                    .setTopic(partition.topic())
                    .setPartition(partition.partition());
            if (partition.topic().equals(context.topic())) {
                reads.addPartitionsBuilder().setTarget(target).setLatest(true);
            } else {
                writes.addWritesBuilder().setTarget(target).getRecordsBuilder().addRecordsBuilder();
            }
        }
        // A failure leaves its partitions unserved, and the next iteration asks again.
        if (metadata.getTopicsCount() > 0) {
            call(MetadataServiceGrpc.getGetMetadataMethod(), metadata.build(), _ -> {}, _ -> {});
        }
        if (writes.getWritesCount() > 0) {
            call(
                    ProduceServiceGrpc.getProduceMethod(),
                    writes.build(),
                    response -> response.getResultsList().stream()
                            .filter(result -> result.hasAppended())
                            .forEach(result -> onServed(result.getTarget())),
                    _ -> {});
        }
        if (reads.getPartitionsCount() > 0) {
            call(
                    FetchServiceGrpc.getListOffsetsMethod(),
                    reads.build(),
                    response -> response.getOffsetsList().stream()
                            .filter(listed -> listed.hasOffset())
                            .forEach(listed -> onServed(listed.getTarget())),
                    _ -> {});
        }
        endIteration();
    }

    private void onServed(dev.balsa.proto.v1.TopicPartition target) {
        unserved.remove(new TopicPartition(target.getTopic(), target.getPartition()));
    }
}
