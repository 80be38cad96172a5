package dev.balsa.broker.cluster.replica;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import dev.balsa.broker.api.BrokerIdentity;
import dev.balsa.broker.grpc.GrpcPeerCalls;
import dev.balsa.broker.grpc.PeerServices;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.log.DataDirectory;
import dev.balsa.log.LogDirectories;
import dev.balsa.log.LogStoreSettings;
import dev.balsa.log.SegmentSettings;
import dev.balsa.log.io.NioFileIo;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DiskMonitorTest {
    @TempDir
    Path directory;

    @Test
    void stateDatabaseFailureStopsBrokerOnce() throws IOException {
        NioFileIo files = new NioFileIo();
        DataDirectory.format(files, directory, new DataDirectory.Identity("c", 1, new UUID(1, 1), List.of()));
        AtomicReference<String> state = new AtomicReference<>();
        List<String> fatal = new ArrayList<>();
        try (LogDirectories logs = LogDirectories.open(
                files, List.of(directory), new LogStoreSettings(1 << 20, 3, new SegmentSettings(1 << 20, 4096)))) {
            DiskMonitor monitor = new DiskMonitor(
                    1,
                    logs,
                    () -> MetadataImage.EMPTY,
                    Set::of,
                    new RepairPeers(new GrpcPeerCalls(new PeerServices(new BrokerIdentity("c", 1)), _ -> null)),
                    Runnable::run,
                    System::nanoTime,
                    state::get,
                    fatal::add);
            monitor.poll();
            assertNull(monitor.failure());
            assertEquals(List.of(), fatal);
            state.set("it is broken");
            monitor.poll();
            monitor.poll();
            assertEquals(List.of("it is broken"), fatal);
            assertEquals("it is broken", monitor.failure(), "determines the exit code");
        }
    }
}
