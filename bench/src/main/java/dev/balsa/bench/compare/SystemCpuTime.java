package dev.balsa.bench.compare;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;

/**
 * System-wide CPU time in kernel ticks. A hypervisor may charge disk I/O to the VM's CPU quota and throttle it, a write
 * cost that shows up only as steal time.
 *
 * @param stolenTicks time in which a runnable CPU was not scheduled by the host
 */
record SystemCpuTime(long ticks, long stolenTicks) {
    /** The last column that counts toward the total; see proc_stat(5). */
    private static final int STOLEN_COLUMN = 8;

    static SystemCpuTime sinceBoot() {
        try {
            String[] columns =
                    Files.readAllLines(Path.of("/proc/stat")).getFirst().split(" +", -1);
            long all = Arrays.stream(columns, 1, STOLEN_COLUMN + 1)
                    .mapToLong(Long::parseLong)
                    .sum();
            return new SystemCpuTime(all, Long.parseLong(columns[STOLEN_COLUMN]));
        } catch (IOException e) {
            throw new UncheckedIOException("the comparison needs the /proc of Linux", e);
        }
    }

    SystemCpuTime since(SystemCpuTime before) {
        return new SystemCpuTime(ticks - before.ticks, stolenTicks - before.stolenTicks);
    }

    double stolenPercent() {
        return ticks == 0 ? 0 : 100.0 * stolenTicks / ticks;
    }
}
