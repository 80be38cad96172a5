package dev.balsa.kafka.network;

import dev.balsa.log.entry.FileBatch;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelFuture;
import io.grpc.netty.shaded.io.netty.channel.ChannelPromise;
import io.grpc.netty.shaded.io.netty.channel.DefaultFileRegion;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollSocketChannel;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes one response whose large batches go from their files to the socket with {@code sendfile}. A batch may have to
 * continue from its copy at any byte, and Netty cannot replace a queued message, so nothing is queued behind a file
 * region. No other response may be written until this one is complete. Event loop only.
 */
final class FileTransfer {
    private static final Logger LOG = LoggerFactory.getLogger(FileTransfer.class);

    /** Netty moves a heap buffer to direct memory when it is queued, so a copy is written in steps. */
    private static final int COPY_STEP_BYTES = 256 << 10;

    /** A batch, and the number of the response's chunks that precede it. */
    record Part(int chunksBefore, FileBatch batch) {}

    private final Channel channel;
    private final List<ByteBuf> chunks;
    private final Iterator<Part> parts;
    private final ChannelPromise done;
    private int writtenChunks;

    private FileTransfer(Channel channel, List<ByteBuf> chunks, List<Part> parts) {
        this.channel = channel;
        this.chunks = chunks;
        this.parts = parts.iterator();
        this.done = channel.newPromise();
    }

    /** Writes and flushes the response, and releases its chunks. If it fails, it closes the channel. */
    static ChannelFuture start(Channel channel, List<ByteBuf> chunks, List<Part> parts) {
        var transfer = new FileTransfer(channel, chunks, parts);
        transfer.setCork(true);
        transfer.writeNext();
        return transfer.done;
    }

    /** Without the cork, each header and the end of each batch would be a TCP segment of its own. */
    private void setCork(boolean isCorked) {
        if (channel instanceof EpollSocketChannel socket && socket.isOpen()) {
            socket.config().setTcpCork(isCorked);
        }
    }

    private void writeNext() {
        Part part = parts.hasNext() ? parts.next() : null;
        ChannelFuture written = channel.newSucceededFuture();
        while (writtenChunks < (part == null ? chunks.size() : part.chunksBefore())) {
            written = channel.write(chunks.get(writtenChunks++));
        }
        if (part == null) {
            var _ = written.addListener(write -> finish(write.cause()));
        } else {
            writeBatch(part.batch());
        }
        channel.flush();
    }

    private void writeBatch(FileBatch batch) {
        FileChannel file = batch.beginTransfer();
        if (file == null) {
            awaitCopy(batch, 0);
            return;
        }
        var region = new Region(file, batch);
        var _ = channel.write(region).addListener(write -> onRegionEnded(region, write.cause()));
        // A client that does not read must not keep the file open.
        var _ = batch.copy().whenCompleteAsync((_, _) -> onRegionEnded(region, null), channel.eventLoop());
    }

    private void onRegionEnded(Region region, @Nullable Throwable failure) {
        if (region.isEnded) {
            return;
        }
        region.isEnded = true;
        FileBatch batch = region.batch;
        batch.endTransfer(region.transferred());
        if (failure != null) {
            finish(failure);
        } else if (region.transferred() < batch.sizeBytes()) {
            awaitCopy(batch, (int) region.transferred());
        } else {
            batch.discard();
            writeNext();
        }
    }

    private void awaitCopy(FileBatch batch, int sentBytes) {
        var _ = batch.copy()
                .whenCompleteAsync(
                        (copy, thrown) -> {
                            if (thrown == null) {
                                writeCopy(copy, sentBytes);
                            } else {
                                // The response has begun, so it cannot report an error. The next fetch will.
                                LOG.warn(
                                        "Closing the Kafka connection from {}: a batch of its response has become"
                                                + " unreadable: {}",
                                        channel.remoteAddress(),
                                        thrown.toString());
                                finish(thrown);
                            }
                        },
                        channel.eventLoop());
    }

    private void writeCopy(ByteBuffer copy, int sentBytes) {
        int stepBytes = Math.min(copy.limit() - sentBytes, COPY_STEP_BYTES);
        var _ = channel.write(Unpooled.wrappedBuffer(copy.slice(sentBytes, stepBytes)))
                .addListener(write -> {
                    if (!write.isSuccess()) {
                        finish(write.cause());
                    } else if (sentBytes + stepBytes < copy.limit()) {
                        writeCopy(copy, sentBytes + stepBytes);
                    } else {
                        writeNext();
                    }
                });
        channel.flush();
    }

    private void finish(@Nullable Throwable failure) {
        if (failure == null) {
            setCork(false);
            done.trySuccess();
        } else {
            chunks.subList(writtenChunks, chunks.size()).forEach(ByteBuf::release);
            var _ = channel.close();
            done.tryFailure(failure);
        }
    }

    /** The epoll transport uses {@code sendfile} only for a {@link DefaultFileRegion}. */
    private static final class Region extends DefaultFileRegion {
        final FileBatch batch;
        boolean isEnded;

        Region(FileChannel file, FileBatch batch) {
            super(file, batch.position(), batch.sizeBytes());
            this.batch = batch;
        }

        /** Both transports ask before each system call, and complete a region that has nothing left. */
        @Override
        public long count() {
            return isEnded || transferred() == super.count() || !batch.mayTransfer() ? transferred() : super.count();
        }

        @Override
        protected void deallocate() {
            // The superclass would close the file, which other batches share.
        }
    }
}
