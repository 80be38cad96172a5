package dev.balsa.chaos.simulated;

import com.google.protobuf.ByteString;
import dev.balsa.chaos.workload.ClientProcess;
import dev.balsa.chaos.workload.RawClient;
import dev.balsa.chaos.workload.WorkloadContext;
import dev.balsa.proto.v1.FetchRequest;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.GroupHeartbeatRequest;
import dev.balsa.proto.v1.GroupServiceGrpc;
import dev.balsa.proto.v1.PartitionError;
import dev.balsa.proto.v1.PartitionWrite;
import dev.balsa.proto.v1.ProduceRequest;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import dev.balsa.proto.v1.TransactionServiceGrpc;
import dev.balsa.proto.v1.WriteTransactionRequest;
import io.grpc.MethodDescriptor;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Uses every service once: it produces, fetches, joins groups and commits transactions with offsets. Each step is one
 * turn, and is repeated on the next broker until it succeeds. Groups and transactional ids are new, and numerous enough
 * to reach every coordinator.
 */
final class ServiceProbe extends RawClient {
    static final String TOPIC = "probes";

    private static final int IDS = 4;
    private static final int TIMEOUT_MS = 2_000;

    private final Deque<Runnable> steps = new ArrayDeque<>();
    private long sequence;
    private String lastFailure = "no response";
    private boolean hasRetried;

    private ServiceProbe(ClientProcess process, WorkloadContext context) {
        super(process, context);
        steps.add(this::produce);
        steps.add(this::fetch);
        for (int i = 0; i < IDS; i++) {
            String id = "probe-" + process.number() + "-" + i;
            steps.add(() -> join(id + "-members"));
            steps.add(() -> commitTransaction(id));
        }
    }

    static ServiceProbe start(SimulatedClientContext context) {
        SimulatedClientProcess process = context.newProcess();
        ServiceProbe probe = new ServiceProbe(process, context.workload());
        process.start(probe, () -> process.random().between(1, 100));
        return probe;
    }

    boolean isDone() {
        return steps.isEmpty();
    }

    boolean hasRetried() {
        return hasRetried;
    }

    String lastFailure() {
        return lastFailure;
    }

    /** Makes no further requests. */
    void cancel() {
        steps.clear();
    }

    @Override
    public void act() {
        if (!steps.isEmpty()) {
            steps.element().run();
        }
    }

    @Override
    protected long timeoutMs() {
        return TIMEOUT_MS;
    }

    private static PartitionWrite.Builder write() {
        PartitionWrite.Builder write = PartitionWrite.newBuilder();
        write.getTargetBuilder().setTopic(TOPIC);
        write.getRecordsBuilder().addRecordsBuilder().setValue(ByteString.copyFromUtf8("probe"));
        return write;
    }

    private void produce() {
        attempt(
                ProduceServiceGrpc.getProduceMethod(),
                ProduceRequest.newBuilder().addWrites(write()).build(),
                response -> response.getResults(0).getError());
    }

    private void fetch() {
        FetchRequest.Builder request = FetchRequest.newBuilder();
        request.addPartitionsBuilder().setTarget(write().getTarget());
        attempt(
                FetchServiceGrpc.getFetchMethod(),
                request.build(),
                response -> response.getPartitions(0).getError());
    }

    private void join(String group) {
        GroupHeartbeatRequest.Builder request =
                GroupHeartbeatRequest.newBuilder().setGroup(group).setMemberId("member-" + ++sequence);
        request.getSubscriptionBuilder().addTopics(TOPIC);
        attempt(GroupServiceGrpc.getGroupHeartbeatMethod(), request.build(), _ -> PartitionError.getDefaultInstance());
    }

    private void commitTransaction(String id) {
        WriteTransactionRequest.Builder request = WriteTransactionRequest.newBuilder()
                .setTransactionalId(id)
                .setSequence(++sequence)
                .setTimeoutMs(TIMEOUT_MS)
                .addWrites(write());
        request.getOffsetsBuilder().setGroup(id).addOffsetsBuilder().setTarget(write().getTarget());
        attempt(
                TransactionServiceGrpc.getWriteTransactionMethod(),
                request.build(),
                _ -> PartitionError.getDefaultInstance());
    }

    /** @param error returns the error within a response, whose reason is empty if there is none */
    private <Q, S> void attempt(MethodDescriptor<Q, S> method, Q request, Function<S, PartitionError> error) {
        Consumer<String> failed = reason -> {
            hasRetried = true;
            lastFailure = method.getBareMethodName() + " failed with " + reason;
            endIteration();
        };
        call(
                method,
                request,
                response -> {
                    switchBroker();
                    String reason = error.apply(response).getReason();
                    if (reason.isEmpty()) {
                        steps.poll();
                        endIteration();
                    } else {
                        failed.accept(reason);
                    }
                },
                failure -> failed.accept(failure.reason()));
    }
}
