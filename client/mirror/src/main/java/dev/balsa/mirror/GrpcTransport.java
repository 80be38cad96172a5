package dev.balsa.mirror;

import dev.balsa.client.admin.AdminOptions;
import dev.balsa.client.net.ClientClock;
import dev.balsa.client.net.ClientNetwork;
import dev.balsa.client.net.ClientSecurity;
import dev.balsa.client.net.NettyChannelFactory;
import dev.balsa.client.net.UnaryCalls;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.proto.v1.ProduceRequest;
import io.grpc.MethodDescriptor;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

/** Reaches the copy as every Balsa client does: with its security options, around unreachable brokers. Thread-safe. */
public final class GrpcTransport implements CopyTransport, AutoCloseable {
    private static final int MAX_RESPONSE_BYTES = RecordBatch.MAX_BYTES + (16 << 20);

    private final ClientNetwork network;
    private final UnaryCalls data;
    private final UnaryCalls control;
    private final AtomicInteger rotation = new AtomicInteger();

    /** @param options see {@link AdminOptions} */
    public GrpcTransport(Map<String, String> options) {
        var channels = new NettyChannelFactory(
                MAX_RESPONSE_BYTES, ClientSecurity.of(options), options.get(AdminOptions.CLIENT_ID));
        network = ClientNetwork.of(
                AdminOptions.TABLE.read(AdminOptions.selectFrom(options)), channels, ClientClock.SYSTEM, Runnable::run);
        data = new UnaryCalls(network.newChannels(), Runnable::run);
        control = new UnaryCalls(network.newChannels(), Runnable::run);
    }

    @Override
    public <Q, R> CompletableFuture<UnaryCalls.Outcome<R>> call(
            String leader, MethodDescriptor<Q, R> method, Q request, long timeoutMs) {
        int turn = rotation.get();
        List<String> brokers = network.brokers();
        var route = network.route(leader.isEmpty() ? brokers.get(Math.floorMod(turn, brokers.size())) : leader);
        var result = new CompletableFuture<UnaryCalls.Outcome<R>>();
        (request instanceof ProduceRequest ? data : control).start(route, method, request, timeoutMs, outcome -> {
            if (leader.isEmpty()
                    && outcome instanceof UnaryCalls.Outcome.Failed<R>(var failure)
                    && (failure.isRetriable() || failure.isAuthentication())) {
                rotation.compareAndSet(turn, turn + 1);
            }
            result.complete(outcome);
        });
        return result;
    }

    @Override
    public void onDiscovered(List<String> brokers) {
        network.onDiscovered(brokers);
    }

    @Override
    public void close() {
        network.close();
    }
}
