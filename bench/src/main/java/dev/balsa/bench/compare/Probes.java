package dev.balsa.bench.compare;

import com.google.protobuf.ByteString;
import com.google.protobuf.BytesValue;
import dev.balsa.bench.runner.Trial;
import dev.balsa.common.net.GrpcChannels;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.ServerCalls;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Collections;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.zip.CRC32C;
import org.HdrHistogram.Histogram;

/** Baseline measurements of the machine, which let a reader relate results from different ones. */
final class Probes {
    private static final int SAMPLES = 400;
    private static final int WARM_UP = 2_000;
    private static final int BLOCK_BYTES = 4 << 10;
    private static final int FILE_BYTES = 4 << 20;
    private static final int COPY_BYTES = 64 << 20;
    private static final int CACHED_BYTES = 64 << 10;
    private static final int WRITERS = 3;
    private static final int APPEND_BYTES = 1 << 20;

    private Probes() {}

    static void take(Trial trial) throws Exception {
        trial.add("Load average", ManagementFactory.getOperatingSystemMXBean().getSystemLoadAverage());
        trial.add("4 KiB write and fsync, ms", syncMs(trial.directory()));
        trial.add("gRPC round trip, ms", echoMs());
        byte[] from = new byte[COPY_BYTES];
        byte[] to = new byte[COPY_BYTES];
        Histogram copies = time(10, () -> System.arraycopy(from, 0, to, 0, COPY_BYTES));
        trial.add("Memory copy, GB/s", (double) COPY_BYTES / copies.getMinValue());
        trial.add("CRC32C on one core, GB/s", checksumGbPerSecond());
        trial.add("Three writers that fsync every MiB, MB/s", diskMbPerSecond(trial.directory(), trial.scaled(512)));
    }

    private static Histogram time(int count, Trial.Step step) throws Exception {
        Histogram nanos = new Histogram(3);
        for (int i = 0; i < count; i++) {
            long startNanos = System.nanoTime();
            step.run();
            nanos.recordValue(System.nanoTime() - startNanos);
        }
        return nanos;
    }

    private static FileChannel scratchFile(Path directory) throws IOException {
        return FileChannel.open(
                Files.createTempFile(directory, "probe", ".bin"),
                StandardOpenOption.WRITE,
                StandardOpenOption.DELETE_ON_CLOSE);
    }

    /** Overwrites a preallocated file. */
    private static double syncMs(Path directory) throws Exception {
        try (FileChannel file = scratchFile(directory)) {
            file.write(ByteBuffer.allocate(FILE_BYTES), 0);
            file.force(true);
            return synced(file, ByteBuffer.allocateDirect(BLOCK_BYTES), SAMPLES).getValueAtPercentile(50) / 1e6;
        }
    }

    private static Histogram synced(FileChannel file, ByteBuffer bytes, int writes) throws Exception {
        return time(writes, () -> {
            file.write(bytes.clear());
            file.force(false);
        });
    }

    private static double diskMbPerSecond(Path directory, int appends) throws Exception {
        // A virtual disk may write zeros faster than real data.
        byte[] noise = new byte[APPEND_BYTES];
        new SplittableRandom(1).nextBytes(noise);
        Callable<Double> writer = () -> {
            try (FileChannel file = scratchFile(directory)) {
                return synced(file, ByteBuffer.allocateDirect(APPEND_BYTES).put(noise), appends)
                        .getMean();
            }
        };
        double slowestNanos = 0;
        try (ExecutorService threads = Executors.newFixedThreadPool(WRITERS)) {
            for (Future<Double> meanNanos : threads.invokeAll(Collections.nCopies(WRITERS, writer))) {
                slowestNanos = Math.max(slowestNanos, meanNanos.get());
            }
        }
        return 1e3 * WRITERS * APPEND_BYTES / slowestNanos;
    }

    private static double echoMs() throws Exception {
        var marshaller = ProtoUtils.marshaller(BytesValue.getDefaultInstance());
        var method = MethodDescriptor.newBuilder(marshaller, marshaller)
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
            BytesValue request = BytesValue.of(ByteString.copyFrom(new byte[100]));
            Trial.Step echo = () -> {
                var _ = ClientCalls.blockingUnaryCall(channel, method, CallOptions.DEFAULT, request);
            };
            time(WARM_UP, echo);
            return time(SAMPLES, echo).getValueAtPercentile(50) / 1e6;
        } finally {
            channel.shutdownNow();
            server.shutdownNow();
        }
    }

    private static double checksumGbPerSecond() throws Exception {
        byte[] bytes = new byte[CACHED_BYTES];
        CRC32C crc = new CRC32C();
        Histogram nanos = time(200, () -> {
            for (int i = 0; i < 16; i++) {
                crc.update(bytes);
                // The data dependency prevents dead-code elimination.
                bytes[i] = (byte) crc.getValue();
            }
        });
        return 16.0 * CACHED_BYTES / nanos.getMinValue();
    }
}
