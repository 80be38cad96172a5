package dev.balsa.chaos.simulated;

import dev.balsa.broker.peer.Detour;
import dev.balsa.broker.peer.transport.PeerSocket;
import dev.balsa.broker.peer.transport.PeerThread;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufAllocator;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufUtil;
import io.grpc.netty.shaded.io.netty.buffer.PooledByteBufAllocator;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import java.io.ByteArrayOutputStream;
import java.util.Arrays;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.IntConsumer;

/**
 * The socket below the real Raft transport. A simulated stream carries its bytes, one message for each flush, and the
 * receiver reads each message in two pieces.
 */
final class SimulatedPeerSocket extends PeerSocket {
    private static final String SERVICE = "simulated.RaftSocket";
    private static final MethodDescriptor<byte[], byte[]> BYTES =
            Detour.METHOD.toBuilder().setFullMethodName(SERVICE + "/Bytes").build();

    /** Stands for the send buffer, beyond the bytes that the stream has in flight. */
    private static final int MAX_UNFLUSHED_BYTES = 256 << 10;

    /** Since a simulation has one real thread, every caller counts as running on it. */
    record NetworkThread(SimulatedProcess process) implements PeerThread {
        @Override
        public void execute(Runnable task) {
            process.in(0, task);
        }

        @Override
        public boolean isCurrent() {
            return true;
        }
    }

    /** One end of the simulated stream. */
    private record StreamEnd(Consumer<byte[]> send, BooleanSupplier isReady, IntConsumer request, Runnable close) {}

    private final PeerThread thread;
    private final StreamEnd stream;
    private final ByteArrayOutputStream unflushed = new ByteArrayOutputStream();
    private boolean isReading = true;
    private boolean isRequested;

    private SimulatedPeerSocket(SimulatedProcess process, StreamEnd stream) {
        this.thread = new NetworkThread(process);
        this.stream = stream;
    }

    static PeerSocket connect(SimulatedProcess process, SimulatedChannel channel) {
        ClientCall<byte[], byte[]> call = channel.newCall(BYTES, CallOptions.DEFAULT);
        var socket =
                new SimulatedPeerSocket(process, new StreamEnd(call::sendMessage, call::isReady, call::request, () -> {
                    call.cancel("the socket is closed", null);
                    channel.shutdownNow();
                }));
        call.start(
                new ClientCall.Listener<>() {
                    private boolean isOpen;

                    @Override
                    public void onReady() {
                        if (isOpen) {
                            socket.becameWritable();
                        } else {
                            isOpen = true;
                            socket.opened();
                        }
                    }

                    @Override
                    public void onMessage(byte[] bytes) {
                        socket.onMessage(bytes);
                    }

                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        socket.fail(status.isOk() ? closedByPeer() : status);
                    }
                },
                new Metadata());
        socket.requestNext();
        return socket;
    }

    /** Returns the part of a peer listener that accepts Raft connections. */
    static ServerServiceDefinition service(SimulatedProcess process, Consumer<PeerSocket> acceptor) {
        return ServerServiceDefinition.builder(SERVICE)
                .addMethod(BYTES, (call, _) -> accept(process, call, acceptor))
                .build();
    }

    private static ServerCall.Listener<byte[]> accept(
            SimulatedProcess process, ServerCall<byte[], byte[]> call, Consumer<PeerSocket> acceptor) {
        var socket = new SimulatedPeerSocket(
                process,
                new StreamEnd(
                        call::sendMessage, call::isReady, call::request, () -> call.close(Status.OK, new Metadata())));
        acceptor.accept(socket);
        socket.requestNext();
        return new ServerCall.Listener<>() {
            @Override
            public void onReady() {
                socket.becameWritable();
            }

            @Override
            public void onMessage(byte[] bytes) {
                socket.onMessage(bytes);
            }

            @Override
            public void onCancel() {
                socket.fail(closedByPeer());
            }
        };
    }

    private void onMessage(byte[] bytes) {
        isRequested = false;
        int split = Math.floorMod(Arrays.hashCode(bytes), bytes.length);
        if (split > 0) {
            received(Unpooled.wrappedBuffer(bytes, 0, split));
        }
        received(Unpooled.wrappedBuffer(bytes, split, bytes.length - split));
        requestNext();
    }

    private void requestNext() {
        if (isReading && !isRequested && !isClosed()) {
            isRequested = true;
            stream.request().accept(1);
        }
    }

    @Override
    protected PeerThread thread() {
        return thread;
    }

    @Override
    protected ByteBufAllocator allocator() {
        return PooledByteBufAllocator.DEFAULT;
    }

    @Override
    protected boolean isWritable() {
        return !isClosed()
                && unflushed.size() < MAX_UNFLUSHED_BYTES
                && stream.isReady().getAsBoolean();
    }

    @Override
    protected void write(ByteBuf bytes) {
        unflushed.writeBytes(ByteBufUtil.getBytes(bytes));
        bytes.release();
    }

    @Override
    protected void flush() {
        if (unflushed.size() > 0 && !isClosed()) {
            boolean wasFull = unflushed.size() >= MAX_UNFLUSHED_BYTES;
            stream.send().accept(unflushed.toByteArray());
            unflushed.reset();
            if (wasFull && isWritable()) {
                becameWritable();
            }
        }
    }

    @Override
    protected void moveTo(PeerThread target, Runnable task) {
        thread.execute(() -> {
            if (!isClosed()) {
                task.run();
            }
        });
    }

    @Override
    protected void setReading(boolean value) {
        isReading = value;
        requestNext();
    }

    @Override
    protected void disconnect() {
        stream.close().run();
    }
}
