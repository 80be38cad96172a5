package dev.balsa.system.memory;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.config.PortBlock;
import dev.balsa.proto.fault.v1alpha1.FaultServiceGrpc;
import dev.balsa.proto.v1.BackupServiceGrpc;
import dev.balsa.proto.v1.ClusterServiceGrpc;
import dev.balsa.proto.v1.ConfigServiceGrpc;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.GroupServiceGrpc;
import dev.balsa.proto.v1.MaintenanceServiceGrpc;
import dev.balsa.proto.v1.MembershipServiceGrpc;
import dev.balsa.proto.v1.MetadataServiceGrpc;
import dev.balsa.proto.v1.MirrorServiceGrpc;
import dev.balsa.proto.v1.OffsetServiceGrpc;
import dev.balsa.proto.v1.PartitionServiceGrpc;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import dev.balsa.proto.v1.QueueServiceGrpc;
import dev.balsa.proto.v1.SearchServiceGrpc;
import dev.balsa.proto.v1.SecurityServiceGrpc;
import dev.balsa.proto.v1.TopicServiceGrpc;
import dev.balsa.proto.v1.TransactionServiceGrpc;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.ServiceDescriptor;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import io.grpc.reflection.v1.ServerReflectionRequest;
import io.grpc.reflection.v1.ServiceResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Fuzzes every RPC, over gRPC and HTTP, against a broker process with a 256 MiB heap. The broker must not exit, hang
 * or report an internal error, and must serve a well-behaved client throughout.
 *
 * <p>{@code -Dbalsa.fuzz.requests=1000000} scales the run, and {@code -Dbalsa.fuzz.seed=N} selects other requests.
 */
@Tag("full")
class RequestFuzzTest {
    private static final long REQUESTS = Long.getLong("balsa.fuzz.requests", 10_000);
    private static final long MAX_LATENCY_MS = 30_000;
    private static final long PROGRESS_REQUESTS = 10_000;

    static final List<ServiceDescriptor> SERVICES = List.of(
            BackupServiceGrpc.getServiceDescriptor(),
            ClusterServiceGrpc.getServiceDescriptor(),
            FaultServiceGrpc.getServiceDescriptor(),
            MirrorServiceGrpc.getServiceDescriptor(),
            FetchServiceGrpc.getServiceDescriptor(),
            GroupServiceGrpc.getServiceDescriptor(),
            HealthGrpc.getServiceDescriptor(),
            MaintenanceServiceGrpc.getServiceDescriptor(),
            MembershipServiceGrpc.getServiceDescriptor(),
            MetadataServiceGrpc.getServiceDescriptor(),
            OffsetServiceGrpc.getServiceDescriptor(),
            PartitionServiceGrpc.getServiceDescriptor(),
            ProduceServiceGrpc.getServiceDescriptor(),
            QueueServiceGrpc.getServiceDescriptor(),
            SearchServiceGrpc.getServiceDescriptor(),
            SecurityServiceGrpc.getServiceDescriptor(),
            ConfigServiceGrpc.getServiceDescriptor(),
            ServerReflectionGrpc.getServiceDescriptor(),
            TopicServiceGrpc.getServiceDescriptor(),
            TransactionServiceGrpc.getServiceDescriptor());

    @TempDir
    Path home;

    @Test
    @Timeout(value = 2, unit = TimeUnit.HOURS)
    void brokerSurvivesAndKeepsServing() throws Exception {
        long seed = Long.getLong("balsa.fuzz.seed", 1);
        System.out.println("-Dbalsa.fuzz.seed=" + seed);
        List<MethodDescriptor<?, ?>> methods = new ArrayList<>();
        SERVICES.forEach(service -> methods.addAll(service.getMethods()));
        // The data path has the most code behind it.
        methods.addAll(ProduceServiceGrpc.getServiceDescriptor().getMethods());
        methods.addAll(FetchServiceGrpc.getServiceDescriptor().getMethods());
        try (PortBlock http = PortBlock.reserve();
                WatchedBroker broker = WatchedBroker.start(
                        home, List.of("-Xmx256m"), List.of("http.listener=127.0.0.1:" + http.first()))) {
            broker.createTopic("steady", 1);
            assertEquals(
                    servicesOf(broker),
                    SERVICES.stream().map(ServiceDescriptor::getName).collect(Collectors.toSet()));
            try (SteadyClient steady = new SteadyClient(broker.bootstrap(), "steady");
                    Fuzzer fuzzer = new Fuzzer(broker.bootstrap(), methods, seed);
                    HttpFuzzer httpFuzzer = new HttpFuzzer("127.0.0.1:" + http.first(), methods, seed)) {
                await().atMost(Duration.ofMinutes(1)).until(() -> steady.written() > 0);
                run(fuzzer);
                List<String> httpViolations = run(httpFuzzer);
                assertEquals(List.of(), problems(broker), "seed " + seed);
                assertTrue(broker.isAlive(), "the broker has exited; seed " + seed);
                assertEquals(List.of(), fuzzer.violations(), "seed " + seed);
                assertEquals(List.of(), httpViolations, "seed " + seed);
                assertTrue(httpFuzzer.served().size() >= 20, "over HTTP, only " + httpFuzzer.served() + " succeed");
                steady.finish();
                System.out.printf(
                        "%d of %d methods served; live heap %d MiB; steady: %d written, p50 %d ms, p99 %d ms, worst %d ms%n",
                        fuzzer.served().size(),
                        Set.copyOf(methods).size(),
                        broker.liveHeapBytes() >> 20,
                        steady.written(),
                        steady.latencyMs(0.5),
                        steady.latencyMs(0.99),
                        steady.latencyMs(1));
                assertEquals(List.of(), steady.failures());
                assertEquals(0, steady.unread(), "records that were written and not read");
                assertTrue(steady.latencyMs(1) < MAX_LATENCY_MS, "a record took " + steady.latencyMs(1) + " ms");
                assertTrue(fuzzer.served().size() >= 29, "requests get past validation only in " + fuzzer.served());
            }
        }
    }

    private static void run(Fuzzer fuzzer) throws Exception {
        long startNanos = System.nanoTime();
        while (fuzzer.requests() < REQUESTS && fuzzer.violations().isEmpty()) {
            long until = Math.min(REQUESTS, fuzzer.requests() + PROGRESS_REQUESTS);
            while (fuzzer.requests() < until && fuzzer.violations().isEmpty()) {
                fuzzer.call();
            }
            System.out.printf(
                    "%d requests in %d s: %s%n",
                    fuzzer.requests(),
                    TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - startNanos),
                    fuzzer.outcomes());
        }
        fuzzer.finish();
        System.out.println("slowest calls in ms: " + fuzzer.slowestMs());
    }

    private static List<String> run(HttpFuzzer fuzzer) throws Exception {
        long startNanos = System.nanoTime();
        fuzzer.flood();
        for (long i = 0; i < REQUESTS / 8; i++) {
            fuzzer.call();
        }
        List<String> violations = fuzzer.finish();
        System.out.printf(
                "HTTP: %d methods served in %d s%n",
                fuzzer.served().size(), TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - startNanos));
        return violations;
    }

    /** Returns the log from its first error on, abridged. */
    static List<String> problems(WatchedBroker broker) throws Exception {
        return broker.log()
                .lines()
                .dropWhile(line -> !line.contains(" ERROR ") && !line.contains("OutOfMemoryError"))
                .limit(20)
                .toList();
    }

    static Set<String> servicesOf(WatchedBroker broker) throws Exception {
        ManagedChannel channel = Grpc.newChannelBuilder(broker.bootstrap(), InsecureChannelCredentials.create())
                .build();
        try {
            var call = ServerReflectionGrpc.newBlockingV2Stub(channel).serverReflectionInfo();
            call.write(ServerReflectionRequest.newBuilder().setListServices("").build());
            return call.read().getListServicesResponse().getServiceList().stream()
                    .map(ServiceResponse::getName)
                    .collect(Collectors.toSet());
        } finally {
            channel.shutdownNow();
        }
    }
}
