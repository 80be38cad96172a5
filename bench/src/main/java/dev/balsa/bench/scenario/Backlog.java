package dev.balsa.bench.scenario;

import dev.balsa.bench.cluster.BalsaCluster;
import dev.balsa.bench.cluster.Client;
import dev.balsa.bench.runner.Await;
import dev.balsa.bench.runner.Machine;
import dev.balsa.cli.perf.RecordSource;
import dev.balsa.log.io.FileHandle;
import dev.balsa.log.io.NioFileIo;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;

/** A large topic that scenarios copy, upload and read. */
final class Backlog {
    static final String TOPIC = "backlog";
    static final int PARTITIONS = 6;
    static final int RECORD_BYTES = 100_000;

    private Backlog() {}

    /** Needs no root, and leaves the other topic and the JVMs' files cached. */
    static void evict(Path directory) throws IOException {
        Machine.flushPageCache();
        String segments =
                Machine.run("find", directory.toString(), "-ignore_readdir_race", "-path", "*/" + TOPIC + "-*/*.log");
        if (segments.isBlank()) {
            throw new IOException(directory + " holds no segments of " + TOPIC);
        }
        NioFileIo disk = new NioFileIo();
        for (String segment : segments.lines().toList()) {
            try (FileHandle file = disk.open(Path.of(segment))) {
                file.dropPageCache();
            }
        }
    }

    static void read(BalsaCluster cluster, int records, int megabytesPerSecond) {
        LongAdder bytes = new LongAdder();
        long startNanos = System.nanoTime();
        try (RecordSource source =
                Client.BALSA.source(cluster.clientOptions(Client.BALSA), TOPIC, PARTITIONS, /* fromEnd= */ false)) {
            while (bytes.sum() < (long) records * RECORD_BYTES) {
                long before = bytes.sum();
                source.poll(Await.TIMEOUT, (_, value) -> bytes.add(value.length));
                if (bytes.sum() == before) {
                    throw new IllegalStateException("the consumer has stalled after " + before + " bytes");
                }
                if (megabytesPerSecond > 0) {
                    LockSupport.parkNanos(startNanos + bytes.sum() * 1_000 / megabytesPerSecond - System.nanoTime());
                }
            }
        }
    }
}
