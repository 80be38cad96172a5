package dev.balsa.chaos.simulated;

import com.google.protobuf.ByteString;
import dev.balsa.chaos.workload.ClientProcess;
import dev.balsa.chaos.workload.RawClient;
import dev.balsa.chaos.workload.RecordValue;
import dev.balsa.chaos.workload.TieredTopics;
import dev.balsa.chaos.workload.TopicChurn;
import dev.balsa.chaos.workload.WorkloadContext;
import dev.balsa.proto.v1.DeleteTopicRequest;
import dev.balsa.proto.v1.PartitionWrite;
import dev.balsa.proto.v1.ProduceRequest;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import dev.balsa.proto.v1.TopicServiceGrpc;
import io.grpc.MethodDescriptor;

/** Creates, fills and deletes a tiered topic, always under the same name, so that its objects must be collected. */
final class TieredChurn extends RawClient {
    private static final String TOPIC = TopicChurn.name("tiered", "0");

    private final TopicCreator creator;
    private int iteration;

    TieredChurn(ClientProcess process, WorkloadContext context) {
        super(process, context);
        this.creator = new TopicCreator(process, context.withTopic(TOPIC, 1), 3, TieredTopics.configs(300, 1));
    }

    @Override
    public void act() {
        switch (iteration++ % 7) {
            case 0 -> creator.act();
            case 6 ->
                send(
                        TopicServiceGrpc.getDeleteTopicMethod(),
                        DeleteTopicRequest.newBuilder().setName(TOPIC).build());
            default -> {
                ProduceRequest.Builder request = ProduceRequest.newBuilder();
                PartitionWrite.Builder write = request.addWritesBuilder();
                write.getTargetBuilder().setTopic(TOPIC);
                write.getRecordsBuilder()
                        .addRecordsBuilder()
                        .setValue(ByteString.copyFrom(RecordValue.encode(iteration)));
                send(ProduceServiceGrpc.getProduceMethod(), request.build());
            }
        }
    }

    private <Q, S> void send(MethodDescriptor<Q, S> method, Q request) {
        call(method, request, _ -> endIteration(), _ -> endIteration());
    }
}
