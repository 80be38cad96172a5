package dev.balsa.bench.compare;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * The combined resource usage of several processes, read from {@code /proc}.
 *
 * @param cpuSeconds user plus system time
 * @param writtenBytes file writes, counted on entering the page cache rather than on reaching the disk
 */
public record ProcessUsage(double cpuSeconds, long writtenBytes) {
    /** USER_HZ, the unit of CPU times in {@code /proc}. */
    private static final double TICKS_PER_SECOND = 100;

    private static final int USER_FIELD = 11;
    private static final int SYSTEM_FIELD = 12;
    private static final String WRITTEN = "write_bytes: ";

    /** Returns the usage since the processes started. */
    public static ProcessUsage of(List<Long> pids) {
        long ticks = 0;
        long bytes = 0;
        for (long pid : pids) {
            try {
                ticks += ticksOf(pid);
                bytes += writtenBy(pid);
            } catch (IOException e) {
                throw new UncheckedIOException("process " + pid + " has ended", e);
            }
        }
        return new ProcessUsage(ticks / TICKS_PER_SECOND, bytes);
    }

    public ProcessUsage since(ProcessUsage before) {
        return new ProcessUsage(cpuSeconds - before.cpuSeconds, writtenBytes - before.writtenBytes);
    }

    private static long ticksOf(long pid) throws IOException {
        String stat = Files.readString(Path.of("/proc/" + pid + "/stat"));
        // The parenthesized command name may contain spaces.
        String[] fields = stat.substring(stat.lastIndexOf(')') + 2).strip().split(" ", -1);
        return Long.parseLong(fields[USER_FIELD]) + Long.parseLong(fields[SYSTEM_FIELD]);
    }

    /** Returns 0 if the kernel has no I/O accounting. */
    private static long writtenBy(long pid) throws IOException {
        Path counters = Path.of("/proc/" + pid + "/io");
        if (!Files.exists(counters)) {
            return 0;
        }
        return Files.readAllLines(counters).stream()
                .filter(line -> line.startsWith(WRITTEN))
                .mapToLong(line -> Long.parseLong(line.substring(WRITTEN.length())))
                .sum();
    }
}
