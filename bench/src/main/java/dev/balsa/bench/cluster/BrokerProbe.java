package dev.balsa.bench.cluster;

import dev.balsa.bench.runner.Await;
import dev.balsa.common.net.GrpcChannels;
import dev.balsa.proto.v1.ClusterServiceGrpc;
import dev.balsa.proto.v1.GetMetadataRequest;
import dev.balsa.proto.v1.ListReplicasRequest;
import dev.balsa.proto.v1.MetadataServiceGrpc;
import dev.balsa.proto.v1.ReplicaStatus;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/** Queries one Balsa broker, without the retries and routing of a client. */
public final class BrokerProbe implements AutoCloseable {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(20);
    private static final int MAX_RESPONSE_BYTES = 16 << 20;
    private static final long CALL_SECONDS = 5;

    private final ManagedChannel channel;

    /** Waits until the broker listens, or gRPC's reconnect backoff would dominate a measurement. */
    public BrokerProbe(String endpoint) {
        URI address = URI.create("tcp://" + endpoint);
        await("a listener at " + endpoint, () -> {
            try (Socket _ = new Socket(address.getHost(), address.getPort())) {
                return true;
            } catch (IOException notListening) {
                return false;
            }
        });
        this.channel = GrpcChannels.builder(endpoint)
                .maxInboundMessageSize(MAX_RESPONSE_BYTES)
                .build();
    }

    List<ReplicaStatus> replicas(String topic) {
        return ClusterServiceGrpc.newBlockingStub(channel)
                .withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS)
                .listReplicas(ListReplicasRequest.newBuilder().setTopic(topic).build())
                .getReplicasList();
    }

    public void awaitMetadata(String topic, int partitions) {
        await(
                "the metadata of " + topic,
                () -> MetadataServiceGrpc.newBlockingStub(channel)
                        .withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS)
                        .getMetadata(GetMetadataRequest.getDefaultInstance())
                        .getTopicsList()
                        .stream()
                        .anyMatch(one -> one.getName().equals(topic) && one.getPartitionsCount() == partitions));
    }

    /** Waits until every replica knows a leader and has reached its partition's commit index. */
    public void awaitInSync(String topic, Map<Integer, Long> committed) {
        await(
                "replicas in sync",
                () -> committed.size()
                        == replicas(topic).stream()
                                .filter(replica -> replica.getLeaderId() >= 0)
                                .filter(replica -> Math.min(replica.getDurableIndex(), replica.getCommitIndex())
                                        >= committed.getOrDefault(
                                                replica.getTarget().getPartition(), Long.MAX_VALUE))
                                .count());
    }

    private static void await(String description, BooleanSupplier condition) {
        Await.poll(description, Await.TIMEOUT, POLL_INTERVAL, () -> {
            try {
                return condition.getAsBoolean();
            } catch (StatusRuntimeException stillStarting) {
                return false;
            }
        });
    }

    @Override
    public void close() {
        channel.shutdownNow();
    }
}
