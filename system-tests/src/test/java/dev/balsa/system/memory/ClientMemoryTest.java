package dev.balsa.system.memory;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.peer.transport.EventLoops;
import dev.balsa.proto.fault.v1alpha1.DelaySyncs;
import dev.balsa.proto.fault.v1alpha1.Fault;
import dev.balsa.proto.fault.v1alpha1.FaultServiceGrpc;
import dev.balsa.proto.fault.v1alpha1.HealFaultsRequest;
import dev.balsa.proto.fault.v1alpha1.InjectFaultRequest;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs a broker with the default heap and direct memory against clients that demand many times as much. A
 * well-behaved client must make progress, and the broker's memory must stay bounded and be released when the clients
 * disconnect.
 *
 * <p>{@code -Dbalsa.memory.rounds=10} runs ten times as long.
 */
@Tag("full")
@Timeout(600)
class ClientMemoryTest {
    private static final int KIB = 1 << 10;
    private static final int MIB = 1 << 20;
    private static final int ROUNDS = Integer.getInteger("balsa.memory.rounds", 1);
    private static final int CONNECTION_COUNT = 2_000;

    private static final long MAX_LIVE_HEAP = 600L * MIB;
    private static final long MAX_DIRECT = 288L * MIB;
    private static final long MAX_RESIDENT = 1_800L * MIB;
    /** Allowance for buffers and caches that fill up once. */
    private static final long MAX_RETAINED_HEAP = 48L * MIB;

    /** Twice the time a broker under memory pressure waits before evicting a client. */
    private static final Duration EVICTION_TIMEOUT = Duration.ofSeconds(20);

    private static final String SHORT_OF_MEMORY = "this broker is short of memory";

    @TempDir
    static Path home;

    private static WatchedBroker broker;
    private static EventLoops loops;

    private final List<RawConnection> connections = new ArrayList<>();
    private final List<Channel> silent = new ArrayList<>();
    private long heapBefore;
    private SteadyClient steady;

    @BeforeAll
    static void start() throws IOException {
        loops = EventLoops.withThreads(1);
        broker = WatchedBroker.start(home, List.of(), List.of("fault.injection.enable=true", "segment.bytes=16MiB"));
        broker.createTopic("flood", 8);
        broker.createTopic("old", 1);
        fill();
    }

    /** Writes 48 MiB for the consumers to fetch. */
    private static void fill() {
        RawConnection filler = RawConnection.open(loops, broker.port(), true);
        ByteBuf batch = Requests.write("old", 0, MIB - KIB);
        for (int i = 1; i <= 48; i++) {
            long before = filler.receivedBytes();
            filler.call(Requests.PRODUCE_STREAM, batch);
            await("the old records are written").until(() -> filler.receivedBytes() > before);
        }
        filler.close();
    }

    @AfterAll
    static void stop() {
        broker.close();
        loops.close();
    }

    @BeforeEach
    void begin(TestInfo test) throws IOException {
        heapBefore = broker.liveHeapBytes();
        String own = "steady-" + test.getTestMethod().orElseThrow().getName();
        broker.createTopic(own, 1);
        steady = new SteadyClient(broker.bootstrap(), own);
        await("the steady client is producing").until(() -> steady.written() > 100);
    }

    @AfterEach
    void end() {
        disconnectAll();
        steady.close();
    }

    /** 120 connections request 125 GiB of produce, fetch and subscribe responses and never read them. */
    @Test
    void clientsThatNeverRead() throws Exception {
        ByteBuf small = Requests.write("flood", 0, 100);
        ByteBuf large = Requests.write("flood", 1, MIB - KIB);
        ByteBuf fetch = Requests.fetch("old");
        ByteBuf subscribe = Requests.subscribe("old");
        for (int i = 0; i < 40; i++) {
            RawConnection producer = open(false);
            for (int stream = 0; stream < 4; stream++) {
                int call = producer.call(Requests.PRODUCE_STREAM);
                for (int batch = 0; batch < 3_000; batch++) {
                    producer.send(call, small);
                }
                producer.send(call, large, large, large, large);
            }
            RawConnection consumer = open(false);
            RawConnection subscriber = open(false);
            for (int call = 0; call < 100; call++) {
                consumer.call(Requests.FETCH, fetch);
                subscriber.call(Requests.SUBSCRIBE, subscribe);
            }
        }
        assertBoundedMemoryAndProgress(Duration.ofSeconds(8L * ROUNDS), () -> evictedCount(SHORT_OF_MEMORY) > 0);
        assertMemoryIsReleased();
    }

    /** 2,000 connections stay silent, stall after starting calls, or send partial 8 MiB messages totaling 500 MiB. */
    @Test
    void messagesThatNeverEnd() throws Exception {
        ByteBuf partial = Requests.partial(8 * MIB, 512 * KIB);
        for (int i = 0; i < CONNECTION_COUNT / 4; i++) {
            silent.add(RawConnection.silent(loops, broker.port()));
            open(true);
            RawConnection calls = open(true);
            for (int call = 0; call < 20; call++) {
                calls.call(Requests.PRODUCE_STREAM);
            }
            RawConnection parts = open(true);
            parts.call(Requests.PRODUCE_STREAM, partial);
            parts.call(Requests.FETCH, partial);
        }
        assertBoundedMemoryAndProgress(Duration.ofSeconds(8L * ROUNDS), () -> evictedCount(SHORT_OF_MEMORY) > 0);
        assertMemoryIsReleased();
    }

    /** 2,000 connections send 1 MiB each, twice the heap in total, while each fsync is delayed by 20 ms. */
    @Test
    void producersFasterThanTheDisk() throws Exception {
        slowDown(20);
        List<ByteBuf> batches = new ArrayList<>();
        for (int partition = 0; partition < 8; partition++) {
            batches.add(Requests.write("flood", partition, MIB - KIB));
        }
        for (int round = 0; round < ROUNDS; round++) {
            disconnectAll();
            for (int i = 0; i < CONNECTION_COUNT; i++) {
                open(true).call(Requests.PRODUCE_STREAM, batches.get(i % 8));
            }
            // Longer than the maximum queueing time of a record.
            assertBoundedMemoryAndProgress(Duration.ofSeconds(12), () -> true);
            await("every client has a response or was evicted")
                    .atMost(Duration.ofSeconds(60))
                    .until(() -> connections.stream()
                            .allMatch(each -> each.receivedBytes() > 0
                                    || each.goAwayReason().contains(SHORT_OF_MEMORY)));
            // On an overloaded machine, this process is itself a slow client.
            assertTrue(
                    evictedCount(SHORT_OF_MEMORY) < CONNECTION_COUNT / 2,
                    evictedCount(SHORT_OF_MEMORY) + " were evicted");
        }
        heal();
        assertMemoryIsReleased();
    }

    // ---- invariants ----

    /** Samples the broker's memory repeatedly, and checks that the steady client makes progress. */
    private void assertBoundedMemoryAndProgress(Duration atLeast, BooleanSupplier condition) throws IOException {
        long startNanos = System.nanoTime();
        int writtenBefore = steady.written();
        Peak peak = new Peak();
        Duration time = Duration.ZERO;
        while (time.compareTo(atLeast) < 0 || !condition.getAsBoolean()) {
            assertTrue(time.compareTo(atLeast.plus(EVICTION_TIMEOUT)) < 0, "no client was evicted");
            peak.sample();
            time = Duration.ofNanos(System.nanoTime() - startNanos);
        }
        peak.collect();
        int written = steady.written() - writtenBefore;
        System.out.printf(
                "%s; steady: %d written, p50 %d ms, p99 %d ms, worst %d ms, unread %d%n",
                peak, written, steady.latencyMs(0.5), steady.latencyMs(0.99), steady.latencyMs(1), steady.unread());
        assertTrue(written >= 10 * time.toSeconds(), "only " + written + " records were written in " + time);
        assertTrue(steady.latencyMs(1) < 15_000, "a record took " + steady.latencyMs(1) + " ms");
        assertEquals(List.of(), steady.failures());
    }

    /** Peak memory usage. */
    private static final class Peak {
        private long resident;
        private long direct;
        private long liveHeap;

        void sample() throws IOException {
            resident = Math.max(resident, broker.residentBytes());
            direct = Math.max(direct, broker.directBytes());
            check();
        }

        void collect() throws IOException {
            liveHeap = Math.max(liveHeap, broker.liveHeapBytes());
            sample();
        }

        private void check() {
            assertTrue(broker.isAlive(), "the broker has exited");
            assertTrue(liveHeap < MAX_LIVE_HEAP && direct < MAX_DIRECT && resident < MAX_RESIDENT, toString());
        }

        @Override
        public String toString() {
            return "heap " + liveHeap / MIB + " MiB, direct " + direct / MIB + " MiB, resident " + resident / MIB
                    + " MiB";
        }
    }

    private void assertMemoryIsReleased() throws Exception {
        disconnectAll();
        steady.finish();
        assertEquals(List.of(), steady.failures());
        assertEquals(0, steady.unread(), "records that were written and not read");
        long[] left = new long[1];
        await("the clients' memory is released")
                .atMost(Duration.ofSeconds(30))
                .pollInterval(Duration.ofSeconds(1))
                .until(() -> {
                    left[0] = broker.liveHeapBytes() - heapBefore;
                    return left[0] < MAX_RETAINED_HEAP;
                });
        assertFalse(broker.log().contains("OutOfMemory"), "the broker ran out of memory");
        assertFalse(broker.log().contains("OutOfDirectMemory"), "the broker ran out of memory");
    }

    private long evictedCount(String reason) {
        return connections.stream()
                .filter(each -> each.goAwayReason().contains(reason))
                .count();
    }

    // ---- clients ----------------------------------------------------------------------------------------------------

    private RawConnection open(boolean reads) {
        RawConnection connection = RawConnection.open(loops, broker.port(), reads);
        connections.add(connection);
        return connection;
    }

    private void disconnectAll() {
        connections.forEach(RawConnection::close);
        connections.clear();
        silent.forEach(Channel::close);
        silent.clear();
    }

    // ---- the disk ---------------------------------------------------------------------------------------------------

    private static void slowDown(int syncMs) {
        faults(service -> service.injectFault(InjectFaultRequest.newBuilder()
                .setFault(
                        Fault.newBuilder().setDelaySyncs(DelaySyncs.newBuilder().setDelayMs(syncMs)))
                .setLeaseMs(TimeUnit.MINUTES.toMillis(10))
                .build()));
    }

    private static void heal() {
        faults(service -> service.healFaults(HealFaultsRequest.getDefaultInstance()));
    }

    private static void faults(Consumer<FaultServiceGrpc.FaultServiceBlockingStub> task) {
        ManagedChannel channel = Grpc.newChannelBuilder(broker.bootstrap(), InsecureChannelCredentials.create())
                .build();
        try {
            task.accept(FaultServiceGrpc.newBlockingStub(channel).withDeadlineAfter(10, TimeUnit.SECONDS));
        } finally {
            channel.shutdownNow();
        }
    }
}
