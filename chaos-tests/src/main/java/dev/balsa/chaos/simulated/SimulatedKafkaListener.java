package dev.balsa.chaos.simulated;

import com.google.protobuf.ByteString;
import com.google.protobuf.BytesValue;
import dev.balsa.broker.http.listener.ListenerDependencies;
import dev.balsa.broker.http.listener.ListenerExtension;
import dev.balsa.chaos.workload.WireConnection;
import dev.balsa.common.net.Endpoint;
import dev.balsa.kafka.KafkaListener;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.PooledByteBufAllocator;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.embedded.EmbeddedChannel;
import java.io.IOException;
import java.util.function.Consumer;

/** The real Kafka listener above the socket. A simulated stream carries the bytes of each {@link WireConnection}. */
record SimulatedKafkaListener(Server server) implements ListenerExtension.Bound {
    private static final long HANDOVER_US = 15;

    static SimulatedKafkaListener bind(
            SimulatedNetwork network, SimulatedProcess process, Endpoint endpoint, ListenerDependencies dependencies)
            throws IOException {
        Consumer<Channel> listener =
                KafkaListener.embedded(dependencies, new SimulatedExecutor(process::in, () -> HANDOVER_US));
        return new SimulatedKafkaListener(new SimulatedServer.Builder(
                        network, process, endpoint.toString(), endpoint.port())
                .addService(ServerServiceDefinition.builder(WireConnection.SERVICE)
                        .addMethod(WireConnection.BYTES, (call, _) -> accept(call, listener))
                        .build())
                .build()
                .start());
    }

    private static ServerCall.Listener<BytesValue> accept(
            ServerCall<BytesValue, BytesValue> call, Consumer<Channel> listener) {
        EmbeddedChannel channel = new EmbeddedChannel() {
            @Override
            protected void handleOutboundMessage(Object message) {
                ByteBuf bytes = (ByteBuf) message;
                call.sendMessage(BytesValue.of(ByteString.copyFrom(bytes.nioBuffer())));
                bytes.release();
            }
        };
        channel.config().setAllocator(PooledByteBufAllocator.DEFAULT);
        var _ = channel.closeFuture().addListener(_ -> call.close(Status.OK, new Metadata()));
        listener.accept(channel);
        call.request(Integer.MAX_VALUE);
        return new ServerCall.Listener<>() {
            @Override
            public void onMessage(BytesValue bytes) {
                channel.writeInbound(Unpooled.wrappedBuffer(bytes.getValue().toByteArray()));
            }

            @Override
            public void onHalfClose() {
                onCancel();
            }

            @Override
            public void onCancel() {
                var _ = channel.close();
            }
        };
    }

    @Override
    public int port() {
        return server.getPort();
    }

    @Override
    public void close() {
        server.shutdownNow();
    }
}
