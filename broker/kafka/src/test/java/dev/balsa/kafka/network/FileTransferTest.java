package dev.balsa.kafka.network;

import static dev.balsa.kafka.KafkaTestCluster.eventually;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.balsa.common.net.TransferProgress;
import dev.balsa.log.entry.FileBatch;
import io.grpc.netty.shaded.io.netty.bootstrap.Bootstrap;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelFuture;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.epoll.Epoll;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollIoHandler;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollSocketChannel;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandler;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioSocketChannel;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/** Sends a chunk, two batches and a chunk over a socket whose buffers hold much less than a batch. */
@Tag("full")
@Timeout(120)
@ParameterizedClass
@ValueSource(booleans = {true, false})
class FileTransferTest {
    private static final int CHUNK = 10;
    private static final int BATCH = 2 << 20;

    private final boolean usesEpoll;
    private final byte[] expected = new byte[2 * CHUNK + 2 * BATCH];
    private final AtomicInteger transfers = new AtomicInteger();
    private final AtomicLong sentBytes = new AtomicLong();
    private final AtomicInteger progress = new AtomicInteger();
    private final Batch first = new Batch(CHUNK);
    private final Batch second = new Batch(CHUNK + BATCH);
    private volatile boolean isExpired;

    private EventLoopGroup loops;
    private Channel channel;
    private Socket client;
    private FileChannel file;
    private List<ByteBuf> chunks;
    private ChannelFuture done;

    FileTransferTest(boolean usesEpoll) {
        this.usesEpoll = usesEpoll;
    }

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        assumeTrue(!usesEpoll || Epoll.isAvailable());
        new Random(1).nextBytes(expected);
        file = FileChannel.open(Files.write(directory.resolve("file"), expected));
        loops = new MultiThreadIoEventLoopGroup(1, usesEpoll ? EpollIoHandler.newFactory() : NioIoHandler.newFactory());
        try (var server = new ServerSocket()) {
            server.setReceiveBufferSize(128 << 10);
            server.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
            channel = new Bootstrap()
                    .group(loops)
                    .channel(usesEpoll ? EpollSocketChannel.class : NioSocketChannel.class)
                    .option(ChannelOption.SO_SNDBUF, 128 << 10)
                    .handler(new TransferProgress(() -> {}, progress::incrementAndGet))
                    .connect(server.getLocalSocketAddress())
                    .sync()
                    .channel();
            client = server.accept();
        }
        client.setSoTimeout(60_000);
        chunks = List.of(
                Unpooled.copiedBuffer(expected, 0, CHUNK),
                Unpooled.copiedBuffer(expected, expected.length - CHUNK, CHUNK));
        var parts = List.of(new FileTransfer.Part(1, first), new FileTransfer.Part(1, second));
        done = channel.eventLoop()
                .submit(() -> FileTransfer.start(channel, chunks, parts))
                .get();
    }

    @AfterEach
    void stop() throws IOException {
        if (loops != null) {
            loops.shutdownGracefully(0, 1, TimeUnit.MINUTES).awaitUninterruptibly();
            client.close();
            file.close();
        }
    }

    private void assertEnded(boolean isSuccess) throws InterruptedException {
        assertEquals(isSuccess, done.await().isSuccess());
        assertEquals(0, transfers.get());
        chunks.forEach(chunk -> assertEquals(0, chunk.refCnt()));
    }

    @Test
    void sendsEverythingFromTheFileAndLeavesItOpen() throws Exception {
        assertArrayEquals(expected, client.getInputStream().readNBytes(expected.length));
        assertEnded(true);
        assertEquals(2 * BATCH, sentBytes.get());
        assertTrue(file.isOpen());
        assertTrue(progress.get() > 2, "a slow client must not look stalled");
        assertFalse(
                channel instanceof EpollSocketChannel socket && socket.config().isTcpCork());
    }

    @Test
    void releasesTheFileWhileTheClientDoesNotReadAndContinuesFromTheCopies() throws Exception {
        isExpired = true;
        first.completeCopy();
        second.completeCopy();
        eventually(() -> assertEquals(0, transfers.get()));
        file.close();

        assertArrayEquals(expected, client.getInputStream().readNBytes(expected.length));
        assertEnded(true);
        assertTrue(sentBytes.get() > 0 && sentBytes.get() < BATCH);
    }

    @Test
    void sendsNothingFromTheFileAfterItsWindow() throws Exception {
        isExpired = true;
        var received = new CompletableFuture<byte[]>().completeAsync(this::readResponse, Thread::startVirtualThread);
        eventually(() -> assertEquals(0, transfers.get()));
        assertTrue(sentBytes.get() < BATCH);

        first.completeCopy();
        second.completeCopy();
        assertArrayEquals(expected, received.get());
        assertEnded(true);
    }

    private byte[] readResponse() {
        try {
            return client.getInputStream().readNBytes(expected.length);
        } catch (IOException e) {
            throw new IllegalStateException(e);
        }
    }

    @Test
    void closesTheConnectionIfACopyIsCorrupt() throws Exception {
        isExpired = true;
        first.copy().completeExceptionally(new IOException("corrupt"));
        assertEnded(false);
        byte[] received = client.getInputStream().readAllBytes();
        assertArrayEquals(Arrays.copyOf(expected, CHUNK + sentBytes.intValue()), received);
    }

    @Test
    void releasesEverythingIfTheClientDisconnects() throws Exception {
        client.close();
        assertEnded(false);
    }

    private final class Batch implements FileBatch {
        private final int position;
        private final CompletableFuture<ByteBuffer> copy = new CompletableFuture<>();

        Batch(int position) {
            this.position = position;
        }

        void completeCopy() {
            copy.complete(ByteBuffer.wrap(expected, position, BATCH).slice());
        }

        @Override
        public int sizeBytes() {
            return BATCH;
        }

        @Override
        public int recordCount() {
            return 1;
        }

        @Override
        public long nextOffset() {
            return 1;
        }

        @Override
        public long transactionalProducerId() {
            return -1;
        }

        @Override
        public long position() {
            return position;
        }

        @Override
        public @Nullable FileChannel beginTransfer() {
            if (isExpired) {
                return null;
            }
            transfers.incrementAndGet();
            return file;
        }

        @Override
        public boolean mayTransfer() {
            return !isExpired;
        }

        @Override
        public void endTransfer(long bytes) {
            sentBytes.addAndGet(bytes);
            transfers.decrementAndGet();
        }

        @Override
        public CompletableFuture<ByteBuffer> copy() {
            return copy;
        }

        @Override
        public void discard() {}
    }
}
