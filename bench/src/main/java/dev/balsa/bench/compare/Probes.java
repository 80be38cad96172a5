package dev.balsa.bench.compare;

import dev.balsa.common.net.GrpcChannels;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.ServerCalls;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/**
 * Baseline measurements of the machine, without brokers.
 *
 * @param syncMs median latency of a 4 KiB write and fsync to a preallocated file
 * @param echoMs median latency of a gRPC echo over loopback
 * @param idleSyncMs the same fsync at 20 per second; an idle machine and disk respond more slowly
 * @param idleEchoMs the same echo at 20 per second
 * @param copyGbPerSecond throughput of a 64 MiB memory copy
 * @param checksumGbPerSecond CRC32C throughput over 64 KiB in cache, a measure of single-core speed
 * @param diskMbPerSecond total throughput of three appenders that fsync after every MiB
 */
record Probes(
        double syncMs,
        double echoMs,
        double idleSyncMs,
        double idleEchoMs,
        double copyGbPerSecond,
        double checksumGbPerSecond,
        double diskMbPerSecond) {
    private static final Pace BUSY = new Pace(400, Duration.ZERO);
    private static final Pace IDLE = new Pace(60, Duration.ofMillis(50));
    private static final int WARM_UP = 2_000;
    private static final int BLOCK_BYTES = 4 << 10;
    private static final int FILE_BYTES = 4 << 20;
    private static final int COPY_BYTES = 64 << 20;
    private static final int CACHED_BYTES = 64 << 10;
    private static final int WRITERS = 3;
    private static final int APPENDS = 512;
    private static final int APPEND_BYTES = 1 << 20;

    static Probes take(Path directory) throws IOException {
        return new Probes(
                sync(directory, BUSY),
                echo(BUSY),
                sync(directory, IDLE),
                echo(IDLE),
                copy(),
                checksum(),
                disk(directory));
    }

    /** The number of samples and the pause before each. */
    private record Pace(int rounds, Duration pause) {
        void await() {
            long endNanos = System.nanoTime() + pause.toNanos();
            for (long left = pause.toNanos(); left > 0; left = endNanos - System.nanoTime()) {
                LockSupport.parkNanos(left);
            }
        }
    }

    private static double sync(Path directory, Pace pace) throws IOException {
        Path file = Files.createTempFile(directory, "probe", ".bin");
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            channel.write(ByteBuffer.allocate(FILE_BYTES), 0);
            channel.force(true);
            ByteBuffer block = ByteBuffer.allocateDirect(BLOCK_BYTES);
            long[] nanos = new long[pace.rounds()];
            for (int i = 0; i < nanos.length; i++) {
                pace.await();
                long startNanos = System.nanoTime();
                channel.write(block.clear(), (long) i * BLOCK_BYTES % FILE_BYTES);
                channel.force(false);
                nanos[i] = System.nanoTime() - startNanos;
            }
            return medianMs(nanos);
        } finally {
            Files.delete(file);
        }
    }

    private static double disk(Path directory) {
        try (ExecutorService threads = Executors.newFixedThreadPool(WRITERS)) {
            List<CompletableFuture<Long>> writers = Stream.generate(
                            () -> CompletableFuture.supplyAsync(() -> appendNanos(directory), threads))
                    .limit(WRITERS)
                    .toList();
            long nanos =
                    writers.stream().mapToLong(CompletableFuture::join).max().orElseThrow();
            return 1e3 * WRITERS * APPENDS * APPEND_BYTES / nanos;
        }
    }

    private static long appendNanos(Path directory) {
        // A virtual disk may write zeros faster than real data.
        byte[] noise = new byte[APPEND_BYTES];
        new Random(1).nextBytes(noise);
        ByteBuffer bytes = ByteBuffer.allocateDirect(APPEND_BYTES).put(noise);
        try (FileChannel channel = FileChannel.open(
                Files.createTempFile(directory, "probe", ".bin"),
                StandardOpenOption.WRITE,
                StandardOpenOption.DELETE_ON_CLOSE)) {
            long startNanos = System.nanoTime();
            for (int i = 0; i < APPENDS; i++) {
                channel.write(bytes.clear());
                channel.force(false);
            }
            return System.nanoTime() - startNanos;
        } catch (IOException e) {
            throw new UncheckedIOException("the disk of " + directory + " cannot be probed", e);
        }
    }

    private static double echo(Pace pace) throws IOException {
        MethodDescriptor<byte[], byte[]> method = MethodDescriptor.<byte[], byte[]>newBuilder(new Bytes(), new Bytes())
                .setType(MethodDescriptor.MethodType.UNARY)
                .setFullMethodName("probe/echo")
                .build();
        Server server = NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                .directExecutor()
                .addService(ServerServiceDefinition.builder("probe")
                        .addMethod(method, ServerCalls.asyncUnaryCall((request, response) -> {
                            response.onNext(request);
                            response.onCompleted();
                        }))
                        .build())
                .build()
                .start();
        ManagedChannel channel =
                GrpcChannels.builder("127.0.0.1:" + server.getPort()).build();
        try {
            byte[] request = new byte[100];
            long[] nanos = new long[pace.rounds()];
            for (int i = -WARM_UP; i < nanos.length; i++) {
                if (i >= 0) {
                    pace.await();
                }
                long startNanos = System.nanoTime();
                byte[] response = ClientCalls.blockingUnaryCall(channel, method, CallOptions.DEFAULT, request);
                if (i >= 0 && response.length == request.length) {
                    nanos[i] = System.nanoTime() - startNanos;
                }
            }
            return medianMs(nanos);
        } finally {
            channel.shutdownNow();
            server.shutdownNow();
        }
    }

    private static double copy() {
        byte[] from = new byte[COPY_BYTES];
        byte[] to = new byte[COPY_BYTES];
        long best = Long.MAX_VALUE;
        for (int i = 0; i < 10; i++) {
            long startNanos = System.nanoTime();
            System.arraycopy(from, 0, to, 0, COPY_BYTES);
            best = Math.min(best, System.nanoTime() - startNanos);
        }
        return (double) COPY_BYTES / best;
    }

    private static double checksum() {
        byte[] bytes = new byte[CACHED_BYTES];
        CRC32C crc = new CRC32C();
        long best = Long.MAX_VALUE;
        for (int round = 0; round < 200; round++) {
            long startNanos = System.nanoTime();
            for (int i = 0; i < 16; i++) {
                crc.update(bytes);
                // The data dependency prevents dead-code elimination.
                bytes[i] = (byte) crc.getValue();
            }
            best = Math.min(best, System.nanoTime() - startNanos);
        }
        return 16.0 * CACHED_BYTES / best;
    }

    private static double medianMs(long[] nanos) {
        Arrays.sort(nanos);
        return nanos[nanos.length / 2] / 1e6;
    }

    private static final class Bytes implements MethodDescriptor.Marshaller<byte[]> {
        @Override
        public InputStream stream(byte[] value) {
            return new ByteArrayInputStream(value);
        }

        @Override
        public byte[] parse(InputStream stream) {
            try {
                return stream.readAllBytes();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}
