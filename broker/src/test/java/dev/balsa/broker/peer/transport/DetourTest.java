package dev.balsa.broker.peer.transport;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.balsa.broker.api.memory.ClientMemory;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.grpc.DetourService;
import dev.balsa.broker.grpc.protocol.GrpcErrors;
import dev.balsa.broker.grpc.protocol.UnaryCalls;
import dev.balsa.broker.peer.Detour;
import dev.balsa.broker.peer.LinkMonitor;
import dev.balsa.broker.peer.PeerRoutes;
import dev.balsa.broker.peer.Traffic;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.common.net.GrpcChannels;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A detour on real HTTP/2 connections, whose flow control and headers the simulator lacks. */
@Timeout(120)
class DetourTest {
    private static final String TARGET = "target:1";
    private static final MethodDescriptor<byte[], byte[]> ECHO = Detour.METHOD.toBuilder()
            .setFullMethodName("test/Echo")
            .setType(MethodDescriptor.MethodType.UNARY)
            .build();
    private static final MethodDescriptor<byte[], byte[]> SINK =
            Detour.METHOD.toBuilder().setFullMethodName("test/Sink").build();

    private final ClientMemory memory = ClientMemory.withDefaults();
    private final PeerRoutes routes = new PeerRoutes();
    private final List<Runnable> closers = new CopyOnWriteArrayList<>();
    private final AtomicLong sunkBytes = new AtomicLong();
    private Server third;

    @BeforeEach
    void findDetour() throws IOException {
        Server target = serve(
                new DetourService(3, _ -> Optional.empty(), memory).bindService(),
                ServerServiceDefinition.builder("test")
                        .addMethod(ECHO, ServerCalls.asyncUnaryCall(DetourTest::echo))
                        .addMethod(SINK, (call, _) -> sink(call))
                        .build());
        ManagedChannel onward = open("127.0.0.1:" + target.getPort());
        third = serve(new DetourService(2, _ -> Optional.of(onward), memory).bindService());
        var peers = new LinkMonitor.Peers() {
            long frames;

            @Override
            public List<LinkMonitor.PeerState> states() {
                return List.of(
                        new LinkMonitor.PeerState(2, "127.0.0.1:" + third.getPort(), true, frames++),
                        new LinkMonitor.PeerState(3, TARGET, routes.hasDetour(TARGET), frames));
            }

            @Override
            public void connectNow(int brokerId) {}
        };
        var monitor = new LinkMonitor(routes, this::open, peers, _ -> {});
        closers.add(monitor::close);
        await().atMost(Duration.ofMinutes(1)).until(() -> {
            monitor.tick();
            return routes.hasDetour(TARGET);
        });
    }

    @AfterEach
    void close() {
        closers.forEach(Runnable::run);
    }

    @Test
    void carriesMessagesAndErrorsAndFreesTheirMemory() {
        byte[] large = new byte[3 << 20];
        new Random(1).nextBytes(large);
        assertArrayEquals(large, call(large));

        var failure = assertThrows(StatusRuntimeException.class, () -> call(new byte[0]));
        assertEquals(ErrorReason.NO_LEADER, GrpcErrors.ofForwarded(failure, 3).reason());
        await().atMost(Duration.ofMinutes(1)).until(() -> memory.responses().usedBytes() == 0);
    }

    @Test
    void carriesAStreamBeyondItsWindow() {
        var stream = routes.follow(Traffic.CALLS, this::open).open(TARGET).newCall(SINK, CallOptions.DEFAULT);
        stream.start(new ClientCall.Listener<>() {}, new Metadata());
        for (int i = 0; i < 64; i++) {
            stream.sendMessage(new byte[256 << 10]);
        }
        await().atMost(Duration.ofMinutes(1)).until(() -> sunkBytes.get() == 16 << 20);
    }

    @Test
    void lossOfTheThirdBrokerDoesNotLookLikeACrashOfTheTarget() throws InterruptedException {
        third.shutdownNow().awaitTermination();

        assertNull(assertThrows(StatusRuntimeException.class, () -> call(new byte[1]))
                .getStatus()
                .getCause());
    }

    private byte[] call(byte[] request) {
        return ClientCalls.blockingUnaryCall(
                routes.follow(Traffic.READS, this::open).open(TARGET),
                ECHO,
                CallOptions.DEFAULT.withDeadlineAfter(1, TimeUnit.MINUTES),
                request);
    }

    private static void echo(byte[] request, StreamObserver<byte[]> response) {
        UnaryCalls.respond(
                response,
                request.length == 0
                        ? Futures.failed(ErrorReason.NO_LEADER, "none")
                        : CompletableFuture.completedFuture(request));
    }

    private ServerCall.Listener<byte[]> sink(ServerCall<byte[], byte[]> call) {
        call.request(Integer.MAX_VALUE);
        return new ServerCall.Listener<>() {
            @Override
            public void onMessage(byte[] message) {
                sunkBytes.addAndGet(message.length);
            }
        };
    }

    /** No server listens on port 1. */
    private ManagedChannel open(String endpoint) {
        ManagedChannel channel = GrpcChannels.builder(endpoint.equals(TARGET) ? "127.0.0.1:1" : endpoint)
                .directExecutor()
                .disableRetry()
                .build();
        closers.add(channel::shutdownNow);
        return channel;
    }

    private Server serve(ServerServiceDefinition... services) throws IOException {
        Server server = NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                .directExecutor()
                .addServices(List.of(services))
                .build()
                .start();
        closers.add(server::shutdownNow);
        return server;
    }
}
