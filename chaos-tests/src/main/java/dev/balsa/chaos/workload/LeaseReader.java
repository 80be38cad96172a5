package dev.balsa.chaos.workload;

import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import dev.balsa.client.TopicPartition;
import dev.balsa.proto.v1.FetchConsistency;
import dev.balsa.proto.v1.FetchRequest;
import dev.balsa.proto.v1.FetchResponse;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.FetchedPartition;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Asks each broker in turn for the high watermarks of all partitions, with {@code LEADER} fetches that are not
 * forwarded. Unlike a consumer, it keeps asking a deposed leader, and a broker that does not respond delays no other.
 */
final class LeaseReader extends RawClient {
    private static final class Broker {
        /** The latest that it has reported. A fetch beyond its own high watermark would not use the lease. */
        final Map<TopicPartition, Long> highWatermarks = new HashMap<>();

        /** The partitions that it served last. The history omits the fetches of others, which nearly all fail. */
        final Set<TopicPartition> led = new HashSet<>();
    }

    private final List<Broker> brokers;
    private int iteration;

    LeaseReader(ClientProcess process, WorkloadContext context) {
        super(process, context);
        this.brokers = Stream.generate(Broker::new).limit(process.brokerCount()).toList();
    }

    @Override
    public void act() {
        int index = iteration++ % brokers.size();
        Broker broker = brokers.get(index);
        FetchRequest.Builder request = FetchRequest.newBuilder()
                .setConsistency(FetchConsistency.FETCH_CONSISTENCY_LEADER)
                .setNoForward(true);
        Map<TopicPartition, PendingOperation> recorded = new LinkedHashMap<>();
        for (TopicPartition partition : context.partitions()) {
            request.addPartitionsBuilder()
                    .setTarget(RawProduce.wire(partition))
                    .setOffset(broker.highWatermarks.getOrDefault(partition, 0L))
                    .setMaxBytes(1);
            if (broker.led.contains(partition)) {
                recorded.put(partition, invoke(new Request.Watermark(partition.toString())));
            }
        }
        call(
                index,
                FetchServiceGrpc.getFetchMethod(),
                request.build(),
                response -> onResponse(broker, response, recorded),
                failure -> recorded.values().forEach(operation -> operation.rejected(failure)));
        endIteration();
    }

    private static void onResponse(
            Broker broker, FetchResponse response, Map<TopicPartition, PendingOperation> recorded) {
        for (FetchedPartition fetched : response.getPartitionsList()) {
            var partition = new TopicPartition(
                    fetched.getTarget().getTopic(), fetched.getTarget().getPartition());
            PendingOperation operation = recorded.get(partition);
            if (fetched.hasError()) {
                broker.led.remove(partition);
                if (operation != null) {
                    operation.rejected(FailedCall.of(fetched.getError()));
                }
            } else {
                long highWatermark = fetched.getData().getHighWatermark();
                broker.led.add(partition);
                broker.highWatermarks.put(partition, highWatermark);
                if (operation != null) {
                    operation.succeeded(new Response.EndOffset(highWatermark));
                }
            }
        }
    }
}
