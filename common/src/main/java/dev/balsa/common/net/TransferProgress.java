package dev.balsa.common.net;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.ChannelDuplexHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelProgressiveFuture;
import io.grpc.netty.shaded.io.netty.channel.ChannelProgressiveFutureListener;
import io.grpc.netty.shaded.io.netty.channel.ChannelPromise;
import io.grpc.netty.shaded.io.netty.channel.FileRegion;

/**
 * Reports each {@link #STEP_BYTES} that a socket has received or accepted for sending, which tells a slow connection
 * from a stalled one. It belongs before any TLS handler. Event loop only.
 */
@SuppressWarnings("FutureReturnValueIgnored") // The promise carries the outcome of a write.
public final class TransferProgress extends ChannelDuplexHandler {
    public static final int STEP_BYTES = 64 << 10;

    /** Smaller writes do not count, since a client can provoke errors and acknowledgements while it reads no data. */
    private static final int MIN_WRITE_BYTES = 1 << 10;

    private final Runnable onReceived;
    private final Runnable onSent;
    private long receivedBytes;
    private long sentBytes;

    public TransferProgress(Runnable onReceived, Runnable onSent) {
        this.onReceived = onReceived;
        this.onSent = onSent;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        receivedBytes += sizeBytes(message);
        if (receivedBytes >= STEP_BYTES) {
            receivedBytes = 0;
            onReceived.run();
        }
        context.fireChannelRead(message);
    }

    @Override
    public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
        int sizeBytes = sizeBytes(message);
        sentBytes += sizeBytes < MIN_WRITE_BYTES ? 0 : sizeBytes;
        if (sentBytes < STEP_BYTES) {
            context.write(message, promise);
        } else {
            sentBytes = 0;
            context.write(message, context.newProgressivePromise().addListener(new Write(promise)));
        }
    }

    private static int sizeBytes(Object message) {
        if (message instanceof FileRegion region) {
            return (int) Math.min(region.count(), Integer.MAX_VALUE);
        }
        return message instanceof ByteBuf bytes ? bytes.readableBytes() : 0;
    }

    /** One buffer may hold a batch of many megabytes. */
    private final class Write implements ChannelProgressiveFutureListener {
        private final ChannelPromise promise;
        private long reportedBytes;

        Write(ChannelPromise promise) {
            this.promise = promise;
        }

        @Override
        public void operationProgressed(ChannelProgressiveFuture write, long bytes, long totalBytes) {
            if (bytes - reportedBytes >= STEP_BYTES) {
                reportedBytes = bytes;
                onSent.run();
            }
        }

        @Override
        public void operationComplete(ChannelProgressiveFuture write) {
            if (write.isSuccess()) {
                onSent.run();
                promise.trySuccess();
            } else {
                promise.tryFailure(write.cause());
            }
        }
    }
}
