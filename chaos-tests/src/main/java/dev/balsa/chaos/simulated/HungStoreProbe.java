package dev.balsa.chaos.simulated;

import com.google.protobuf.ByteString;
import dev.balsa.chaos.coverage.Invariant;
import dev.balsa.chaos.workload.ClientProcess;
import dev.balsa.chaos.workload.ScriptedClient;
import dev.balsa.chaos.workload.WorkloadContext;
import dev.balsa.proto.v1.FetchRequest;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.PartitionWrite;
import dev.balsa.proto.v1.ProduceRequest;
import dev.balsa.proto.v1.ProduceServiceGrpc;

/** Writes to a topic, which is tiered if the seed has tiering, and reads each record back while it is local. */
final class HungStoreProbe extends ScriptedClient {
    static final String TOPIC = "unblocked";
    private static final long PAUSE_MS = 300;

    private long servedSinceMs = -1;

    private HungStoreProbe(ClientProcess process, WorkloadContext context) {
        super(process, context);
        produce();
    }

    /** Lets the store hang for this long, and then until the cluster has served another write and read. */
    static void run(SimulatedClientContext context, long durationMs, Runnable endHang, Runnable done) {
        SimulatedWorld world = context.world();
        SimulatedClientProcess process = context.newProcess();
        HungStoreProbe probe = new HungStoreProbe(process, context.workload());
        process.start(probe, () -> 1);
        long endMs = world.nowMs() + durationMs;
        new Waiter(world).when(Invariant.HUNG_STORE, () -> probe.servedSinceMs >= endMs, probe::obstacle, () -> {
            world.coverage().count(Invariant.HUNG_STORE);
            process.stop();
            endHang.run();
            done.run();
        });
    }

    private void produce() {
        long beganMs = process.nowMs();
        PartitionWrite.Builder write = PartitionWrite.newBuilder();
        write.getTargetBuilder().setTopic(TOPIC);
        write.getRecordsBuilder().addRecordsBuilder().setValue(ByteString.copyFromUtf8("probe"));
        ask(
                ProduceServiceGrpc.getProduceMethod(),
                ProduceRequest.newBuilder().addWrites(write).build(),
                response -> {
                    if (response.getResults(0).hasAppended()) {
                        fetch(response.getResults(0).getAppended().getBaseOffset(), beganMs);
                    }
                });
    }

    /** A retry needs a new record, since this one may no longer be local. */
    private void fetch(long offset, long beganMs) {
        FetchRequest.Builder request = FetchRequest.newBuilder();
        request.addPartitionsBuilder().setOffset(offset).getTargetBuilder().setTopic(TOPIC);
        ask(
                FetchServiceGrpc.getFetchMethod(),
                request.build(),
                response -> {
                    if (response.getPartitions(0).getData().getNextOffset() > offset) {
                        servedSinceMs = beganMs;
                    }
                    pause(PAUSE_MS, this::produce);
                },
                _ -> pause(PAUSE_MS, this::produce));
    }
}
