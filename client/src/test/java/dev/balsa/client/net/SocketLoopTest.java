package dev.balsa.client.net;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.UnixOperatingSystemMXBean;
import dev.balsa.client.fake.FakeCluster;
import dev.balsa.proto.v1.GetMetadataRequest;
import dev.balsa.proto.v1.GetMetadataResponse;
import dev.balsa.proto.v1.MetadataServiceGrpc;
import io.grpc.ManagedChannel;
import java.lang.management.ManagementFactory;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class SocketLoopTest {
    private static final long HOUR_MS = 3_600_000;

    @Test
    void aWakeUpBeforeTheWaitIsNotLost() throws Exception {
        SocketLoop sockets = new SocketLoop();
        asOwner(sockets, () -> {
            // Repeat, because Netty's once-a-second wakeup would mask a single lost one.
            for (int i = 0; i < 1_000; i++) {
                sockets.wake(Thread.currentThread());
                sockets.await(TimeUnit.MILLISECONDS.toNanos(HOUR_MS));
            }
            return true;
        });
    }

    @Test
    void busyOwnerReceivesResponses() throws Exception {
        try (FakeCluster cluster = FakeCluster.overTcp(1)) {
            SocketLoop sockets = new SocketLoop();
            GetMetadataResponse response = asOwner(sockets, () -> callWhileBusy(sockets, open(cluster, sockets)));
            assertEquals(1, response.getBrokersCount());
        }
    }

    @Test
    @Tag("full") // The loop allows its channels only a second to close.
    void closesChannelsOnOwnerExit() throws Exception {
        try (FakeCluster cluster = FakeCluster.overTcp(1)) {
            SocketLoop sockets = new SocketLoop();
            ManagedChannel used = asOwner(sockets, () -> {
                ManagedChannel channel = open(cluster, sockets);
                callWhileBusy(sockets, channel);
                return channel;
            });
            assertTrue(used.isTerminated());
        }
    }

    @Test
    void releasesFileDescriptorsOnOwnerExit() throws Exception {
        var system = (UnixOperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
        int loops = 100;
        long before = system.getOpenFileDescriptorCount();
        for (int i = 0; i < loops; i++) {
            asOwner(new SocketLoop(), () -> true);
        }
        long more = system.getOpenFileDescriptorCount() - before;
        assertTrue(more < loops, more + " more are open");
    }

    private static ManagedChannel open(FakeCluster cluster, SocketLoop sockets) {
        return cluster.channels().servedBy(sockets).open(cluster.bootstrap());
    }

    private static GetMetadataResponse callWhileBusy(SocketLoop sockets, ManagedChannel channel) throws Exception {
        Inbox inbox = new Inbox(sockets);
        inbox.wake();
        Future<GetMetadataResponse> response = MetadataServiceGrpc.newFutureStub(channel)
                .withWaitForReady()
                .getMetadata(GetMetadataRequest.getDefaultInstance());
        while (!response.isDone()) {
            inbox.await(HOUR_MS);
        }
        return response.get();
    }

    /** Runs the work on the loop's owner thread and waits for that thread to exit. */
    private static <T> T asOwner(SocketLoop sockets, Callable<T> work) throws Exception {
        FutureTask<T> task = new FutureTask<>(work);
        Thread owner = sockets.newOwner("owner", task);
        owner.setDaemon(true);
        owner.start();
        owner.join();
        return task.get();
    }
}
