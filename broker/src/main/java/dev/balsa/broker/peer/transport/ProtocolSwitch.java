package dev.balsa.broker.peer.transport;

import dev.balsa.broker.security.ListenerTransport;
import dev.balsa.broker.security.PeerTls;
import dev.balsa.broker.security.WrongPortLog;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.common.net.FrameAlignedAllocator;
import dev.balsa.common.net.TcpKeepalive;
import io.grpc.Status;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.PooledByteBufAllocator;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelFutureListener;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslHandler;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Shares the peer port between gRPC and Raft connections. It terminates TLS, and looks at the first byte of a
 * connection before the gRPC server learns of it. Each connection has one, which runs on the listener's thread.
 */
@SuppressWarnings("FutureReturnValueIgnored") // A failed channel operation closes the connection.
final class ProtocolSwitch extends ChannelInboundHandlerAdapter {
    private static final byte TLS_HANDSHAKE = 0x16;
    private static final byte HTTP2_PREFACE = 'P';
    private static final byte RAFT_PREFACE = (byte) (FrameCodec.PREFACE >> 24);

    /** 256 KiB. */
    private static final int MAX_FRAMES_PER_READ = 16;

    private static final int RAFT_READS_PER_TURN = 8;

    /**
     * What the connections of one listener share.
     *
     * @param tls null for plaintext
     * @param raft takes over a Raft connection, on its thread
     */
    record Port(@Nullable PeerTls tls, WrongPortLog wrongPorts, Duration timeout, Consumer<PeerSocket> raft) {
        /** Returns the handler that must precede gRPC's in the pipeline of the listening channel. */
        ChannelHandler acceptor() {
            return new ChannelInboundHandlerAdapter() {
                @Override
                public void channelRead(ChannelHandlerContext listener, Object accepted) {
                    new ProtocolSwitch(Port.this, listener, (Channel) accepted).start();
                }
            };
        }

        private boolean requiresTls() {
            return tls != null && !tls.acceptsPlaintext();
        }
    }

    private final Port port;
    private final ChannelHandlerContext listener;
    private final Channel channel;
    private final FrameAlignedAllocator readSizes = FrameAlignedAllocator.fromClients(MAX_FRAMES_PER_READ);
    private final ChannelFutureListener onListenerClosed = _ -> abort();

    /** The bytes received before the gRPC server has taken over the connection. */
    private final ArrayDeque<ByteBuf> held = new ArrayDeque<>();

    private @Nullable Future<?> timeout;
    private @Nullable NettyPeerSocket socket;
    private boolean isEncrypted;
    private boolean isForGrpc;

    private ProtocolSwitch(Port port, ChannelHandlerContext listener, Channel channel) {
        this.port = port;
        this.listener = listener;
        this.channel = channel;
    }

    private void start() {
        // Netty ignores a change of the read sizes after the first read.
        channel.config().setRecvByteBufAllocator(readSizes).setAllocator(PooledByteBufAllocator.DEFAULT);
        if (port.tls() == null || port.requiresTls()) {
            channel.pipeline().addLast(port.wrongPorts().handler(WrongPortLog.Listener.PEER, port.requiresTls()));
        }
        channel.pipeline().addLast(this);
        listener.channel().eventLoop().register(channel).addListener(result -> {
            if (result.isSuccess()) {
                timeout =
                        channel.eventLoop().schedule(this::abort, port.timeout().toNanos(), TimeUnit.NANOSECONDS);
                listener.channel().closeFuture().addListener(onListenerClosed);
                channel.closeFuture().addListener(_ -> stopWatching());
            }
        });
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        ByteBuf bytes = (ByteBuf) message;
        if (isForGrpc) {
            held.add(bytes);
            return;
        }
        if (!bytes.isReadable()) {
            bytes.release();
            return;
        }
        byte first = bytes.getByte(bytes.readerIndex());
        PeerTls tls = port.tls();
        boolean lacksTls = port.requiresTls() && !isEncrypted;
        if (first == TLS_HANDSHAKE && tls != null && !isEncrypted) {
            isEncrypted = true;
            readSizes.stopAligning();
            SslHandler handler = new SslHandler(tls.listenerContext().newEngine(context.alloc()));
            handler.setHandshakeTimeoutMillis(0);
            context.pipeline().addFirst(handler).fireChannelRead(bytes);
        } else if (first == RAFT_PREFACE) {
            toRaft(context, lacksTls);
            context.fireChannelRead(bytes);
        } else if (!lacksTls) {
            held.add(bytes);
            toGrpc();
        } else if (first == HTTP2_PREFACE) {
            context.pipeline().addLast(ListenerTransport.plaintextRejection()).remove(this);
            context.fireChannelRead(bytes);
        } else {
            bytes.release();
            context.close();
        }
    }

    private void toRaft(ChannelHandlerContext context, boolean lacksTls) {
        cancelTimeout();
        readSizes.stopAligning();
        readSizes.maxMessagesPerRead(RAFT_READS_PER_TURN);
        NettyPeerSocket.configure(channel, TcpKeepalive.DEFAULT.timeoutMs());
        NettyPeerSocket accepted = new NettyPeerSocket(new NettyPeerThread(channel.eventLoop()));
        socket = accepted;
        accepted.attach(channel);
        context.pipeline().remove(this);
        if (lacksTls) {
            FrameCodec.reject(
                    accepted,
                    Status.fromCodeValue(ErrorReason.TLS_REQUIRED.code().value()));
        } else {
            port.raft().accept(accepted);
        }
    }

    /** The gRPC server registers the channel again, as if it had just been accepted. */
    private void toGrpc() {
        isForGrpc = true;
        channel.config().setAutoRead(false);
        channel.deregister()
                .addListener(_ -> listener.executor().execute(() -> {
                    stopWatching();
                    if (listener.channel().isOpen() && channel.isOpen()) {
                        listener.fireChannelRead(channel);
                    } else {
                        channel.close();
                        releaseHeld();
                    }
                }));
    }

    @Override
    public void channelRegistered(ChannelHandlerContext context) {
        // This makes the gRPC server add its handlers, after which Netty repeats the event from within this call.
        context.fireChannelRegistered();
        if (isForGrpc && !context.isRemoved()) {
            while (!held.isEmpty()) {
                context.fireChannelRead(held.remove());
            }
            context.pipeline().remove(this);
            context.fireChannelReadComplete();
            channel.config().setAutoRead(true);
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        // The trust manager logs a rejected certificate.
        context.close();
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext context) {
        releaseHeld();
    }

    private void releaseHeld() {
        held.forEach(ByteBuf::release);
        held.clear();
    }

    private void abort() {
        if (socket == null) {
            channel.close();
        } else {
            socket.failLater(Status.UNAVAILABLE.withDescription("the listener has closed"));
        }
    }

    private void stopWatching() {
        cancelTimeout();
        listener.channel().closeFuture().removeListener(onListenerClosed);
    }

    private void cancelTimeout() {
        if (timeout != null) {
            timeout.cancel(false);
        }
    }
}
