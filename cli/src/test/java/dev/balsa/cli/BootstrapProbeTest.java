package dev.balsa.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.common.net.ChannelSecurity;
import dev.balsa.common.net.Endpoint;
import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class BootstrapProbeTest {
    private static final long TIMEOUT_MS = 6_000;

    private final List<String> progress = new ArrayList<>();

    @Test
    @Tag("full") // Waits for real timeouts.
    void waitsOutADnsOutage() throws IOException {
        Server server = NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
                .build()
                .start();
        try {
            String address = "127.0.0.1:" + server.getPort();
            AtomicBoolean hasTimedOut = new AtomicBoolean();
            probe(address, _ -> hasTimedOut.getAndSet(true) || timeOutAfter(TIMEOUT_MS + 1_000))
                    .await(TIMEOUT_MS, Long.MAX_VALUE, progress::add);
            assertEquals(List.of("waiting for " + address + " (no response from DNS)"), progress);
        } finally {
            server.shutdownNow();
        }
    }

    @Test
    @Tag("full") // Waits for real timeouts.
    void namesDnsIfTheOutageLasts() {
        BootstrapProbe probe = probe("broker:9092", _ -> timeOutAfter(60_000));
        String error = assertThrows(CommandFailure.class, () -> probe.await(TIMEOUT_MS, TIMEOUT_MS, progress::add))
                .line();
        assertTrue(error.contains("broker:9092 (no response from DNS); try: getent hosts"), error);
    }

    @Test
    void anUnknownHostGetsNoMoreTime() {
        // The probe gives up without a cause if the machine is too slow to finish a lookup in time.
        Awaitility.await().atMost(Duration.ofMinutes(1)).untilAsserted(() -> {
            BootstrapProbe probe = probe("borker:9092", _ -> false);
            String error = assertThrows(CommandFailure.class, () -> probe.await(2_000, Long.MAX_VALUE, progress::add))
                    .line();
            assertTrue(error.contains("borker:9092 (unknown host)"), error);
        });
    }

    private static BootstrapProbe probe(String address, Predicate<String> resolver) {
        return new BootstrapProbe(List.of(Endpoint.parse(address)), ChannelSecurity.PLAINTEXT, resolver);
    }

    /** Acts as a resolver whose queries are lost. */
    private static boolean timeOutAfter(long timeoutMs) {
        return new CompletableFuture<Boolean>()
                .completeOnTimeout(false, timeoutMs, TimeUnit.MILLISECONDS)
                .join();
    }
}
