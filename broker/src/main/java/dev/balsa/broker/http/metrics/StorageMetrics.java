package dev.balsa.broker.http.metrics;

import dev.balsa.broker.metric.Metric;
import dev.balsa.broker.metric.MetricSource;
import dev.balsa.broker.metric.Samples;
import dev.balsa.broker.replication.DiskStats;
import dev.balsa.log.JournalStatus;
import dev.balsa.log.LogDirectories;
import dev.balsa.log.LogDirectory;
import dev.balsa.log.StoreHealth;
import dev.balsa.log.StoreStats;
import dev.balsa.log.schedule.BackgroundScheduler;
import dev.balsa.log.schedule.BackgroundTask;
import java.io.File;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/** Reports the data directories and the size of the logs. */
public final class StorageMetrics implements MetricSource {
    private record Space(long availableBytes, long sizeBytes) {}

    private final LogDirectories logs;

    private final Supplier<DiskStats> disk;
    private final int maxTopics;
    private final Map<Path, Space> space = new ConcurrentHashMap<>();

    public StorageMetrics(LogDirectories logs, Supplier<DiskStats> disk, int maxTopics) {
        this.logs = logs;

        this.disk = disk;
        this.maxTopics = maxTopics;
    }

    /** Reads the free space for later scrapes. Blocks if a file system hangs. */
    public void measureSpace() {
        for (LogDirectory store : logs.directories()) {
            File directory = store.directory().toFile();
            space.put(store.directory(), new Space(directory.getUsableSpace(), directory.getTotalSpace()));
        }
    }

    /** Returns the free space of the fullest directory, or -1 before the first measurement. */
    long leastAvailableBytes() {
        return space.values().stream().mapToLong(Space::availableBytes).min().orElse(-1);
    }

    @Override
    public void collect(Samples samples) {
        logs.directories().forEach(store -> collect(samples, store));
        for (BackgroundTask task : BackgroundTask.values()) {
            BackgroundScheduler.Usage usage = logs.scheduler().usage(task);
            samples.add(Metric.BACKGROUND_WORK_SECONDS, usage.pacedNanos() / 1e9, Samples.label(task), "paced");
            samples.add(Metric.BACKGROUND_WORK_SECONDS, usage.urgentNanos() / 1e9, Samples.label(task), "urgent");
            samples.add(Metric.BACKGROUND_WORK_SECONDS, usage.yieldedNanos() / 1e9, Samples.label(task), "yielded");
        }
        DiskStats stats = disk.get();
        samples.add(Metric.LOG_CORRUPT_RANGES, stats.corruptRanges());
        samples.add(Metric.LOG_REPAIRED_RANGES, (double) stats.repairedRanges());

        Map<List<String>, Long> sizes = new HashMap<>();
        for (LogDirectory store : logs.directories()) {
            store.bytesByTopic().forEach((topic, bytes) -> sizes.merge(List.of(topic), bytes, Long::sum));
        }
        samples.addLargest(Metric.LOG_SIZE_BYTES, sizes, maxTopics);
    }

    private void collect(Samples samples, LogDirectory store) {
        String directory = store.directory().toString();
        StoreStats stats = store.stats();
        samples.add(Metric.LOG_FSYNC_DURATION_SECONDS, store.syncTimes(), directory);
        samples.add(Metric.LOG_JOURNAL_WRITTEN_BYTES, (double) stats.writtenBytes(), directory);
        for (JournalStatus journal : store.journals()) {
            samples.add(
                    Metric.LOG_JOURNAL_FRAMES,
                    (double) journal.stats().frames(),
                    directory,
                    Integer.toString(journal.number()));
        }
        samples.add(Metric.LOG_COPIED_BYTES, (double) stats.copiedBytes(), directory);
        samples.add(Metric.LOG_DIRECT_IO_BYTES, (double) stats.directIoBytes(), directory);
        samples.add(Metric.LOG_QUEUED_BYTES, (double) stats.queuedBytes(), directory);
        StoreHealth health = store.health();
        for (StoreHealth state : StoreHealth.values()) {
            samples.add(Metric.DISK_STATE, state == health ? 1 : 0, directory, Samples.label(state));
        }
        Space measured = space.get(store.directory());
        if (measured != null) {
            samples.add(Metric.DISK_AVAILABLE_BYTES, (double) measured.availableBytes(), directory);
            samples.add(Metric.DISK_SIZE_BYTES, (double) measured.sizeBytes(), directory);
        }
    }
}
