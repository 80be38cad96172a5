package dev.balsa.bench.compare;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;

/**
 * The time of all processors together, in the kernel's ticks. The host of a virtual machine may count the work of its disk against the same
 * allowance as its processors, and stop them when that is used up: a cost of writing that no process is charged with.
 *
 * @param stolenTicks in which a processor had work and the host did not let it run
 */
record MachineTime(long ticks, long stolenTicks) {
    /** The last of the columns that add up to the whole; see proc_stat(5). */
    private static final int STOLEN_COLUMN = 8;

    static MachineTime sinceBoot() {
        try {
            String[] columns =
                    Files.readAllLines(Path.of("/proc/stat")).getFirst().split(" +", -1);
            long all = Arrays.stream(columns, 1, STOLEN_COLUMN + 1)
                    .mapToLong(Long::parseLong)
                    .sum();
            return new MachineTime(all, Long.parseLong(columns[STOLEN_COLUMN]));
        } catch (IOException e) {
            throw new UncheckedIOException("the comparison needs the /proc of Linux", e);
        }
    }

    MachineTime since(MachineTime before) {
        return new MachineTime(ticks - before.ticks, stolenTicks - before.stolenTicks);
    }

    double stolenPercent() {
        return ticks == 0 ? 0 : 100.0 * stolenTicks / ticks;
    }
}
