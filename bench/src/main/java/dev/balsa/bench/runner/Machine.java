package dev.balsa.bench.runner;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;

/** Resource use of processes and of the whole machine, from the {@code /proc} of Linux. */
public final class Machine {
    /** USER_HZ, the unit of CPU times in {@code /proc}. */
    private static final double TICKS_PER_SECOND = 100;

    private static final int USER_FIELD = 11;
    private static final int SYSTEM_FIELD = 12;

    /** The last column of {@code /proc/stat} that counts toward the total. */
    private static final int STOLEN_COLUMN = 8;
    /** User, nice, system, hard and soft interrupts. */
    private static final int[] BUSY_COLUMNS = {1, 2, 3, 6, 7};

    /**
     * Counters of some processes and of the machine.
     *
     * @param cpuSeconds user plus system time of the processes
     * @param writtenBytes their file writes, counted on entering the page cache rather than on reaching the disk
     * @param stolenTicks the part of the machine's {@code ticks} that the hypervisor withheld. It may charge disk I/O
     *     to the CPU quota, a cost of writing that shows up only here.
     */
    public record Usage(double cpuSeconds, long writtenBytes, long ticks, long stolenTicks) {
        public Usage since(Usage before) {
            return new Usage(
                    cpuSeconds - before.cpuSeconds,
                    writtenBytes - before.writtenBytes,
                    ticks - before.ticks,
                    stolenTicks - before.stolenTicks);
        }
    }

    private Machine() {}

    /** @throws UncheckedIOException if a process has ended */
    public static Usage usage(List<Long> pids) {
        double cpuSeconds = 0;
        long writtenBytes = 0;
        for (long pid : pids) {
            cpuSeconds += parseCpuSeconds(read(pid + "/stat"));
            // Not every kernel has I/O accounting.
            writtenBytes += Files.exists(Path.of("/proc/self/io")) ? number(pid + "/io", "write_bytes:") : 0;
        }
        String[] columns = read("stat").split("\\s+", -1);
        long ticks = Arrays.stream(columns, 1, STOLEN_COLUMN + 1)
                .mapToLong(Long::parseLong)
                .sum();
        return new Usage(cpuSeconds, writtenBytes, ticks, Long.parseLong(columns[STOLEN_COLUMN]));
    }

    /** @param stat the content of the {@code stat} file of a process or thread */
    static double parseCpuSeconds(String stat) {
        // The parenthesized command name may contain spaces.
        String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
        return (Long.parseLong(fields[USER_FIELD]) + Long.parseLong(fields[SYSTEM_FIELD])) / TICKS_PER_SECOND;
    }

    public static double cpuSeconds(List<Long> pids) {
        return usage(pids).cpuSeconds();
    }

    /** Returns the user plus system time of this process's children that have ended. */
    public static double endedChildrenCpuSeconds() {
        String stat = read("self/stat");
        String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
        return (Long.parseLong(fields[USER_FIELD + 2]) + Long.parseLong(fields[SYSTEM_FIELD + 2])) / TICKS_PER_SECOND;
    }

    /** Returns the time for which the cores have run any process, kernel thread or interrupt handler. */
    public static double busySeconds() {
        String[] columns = read("stat").split("\\s+", -1);
        return Arrays.stream(BUSY_COLUMNS)
                        .mapToLong(column -> Long.parseLong(columns[column]))
                        .sum()
                / TICKS_PER_SECOND;
    }

    public static double ownCpuSeconds() {
        return cpuSeconds(List.of(ProcessHandle.current().pid()));
    }

    /** Returns the mean CPU use per process while the activity runs, in percent of one core. */
    public static double cpuPercent(List<Long> pids, Runnable activity) {
        double before = cpuSeconds(pids);
        long startNanos = System.nanoTime();
        activity.run();
        return 100 * (cpuSeconds(pids) - before) / Await.secondsSince(startNanos) / pids.size();
    }

    /** Returns the mean per process. */
    public static double residentMib(List<Long> pids) {
        return pids.stream()
                        .mapToLong(pid -> number(pid + "/status", "VmRSS:"))
                        .average()
                        .orElseThrow()
                / 1024;
    }

    public static double peakResidentMib(long pid) {
        return number(pid + "/status", "VmHWM:") / 1024.0;
    }

    /** Returns the count of the process with the most. */
    public static int openFiles(List<Long> pids) {
        return pids.stream()
                .mapToInt(pid -> Objects.requireNonNull(new File("/proc/" + pid + "/fd").list()).length)
                .max()
                .orElseThrow();
    }

    public static long threads(long pid) {
        return number(pid + "/status", "Threads:");
    }

    /** Returns the size of a directory tree, as far as the filter accepts its names. Tolerates concurrent changes. */
    public static double fileMib(File file, Predicate<String> names) {
        File[] children = file.listFiles((_, name) -> names.test(name));
        return children == null
                ? file.length() / (double) (1 << 20)
                : Arrays.stream(children)
                        .mapToDouble(child -> fileMib(child, names))
                        .sum();
    }

    /** Returns the size of a JVM's reachable objects. Forces a full garbage collection. */
    public static long liveHeapBytes(long pid) throws IOException {
        String histogram =
                run(jdkTool("jcmd"), Long.toString(pid), "GC.class_histogram").strip();
        return Long.parseLong(histogram.substring(histogram.lastIndexOf(' ') + 1));
    }

    /** Writes back all dirty pages, which would otherwise slow the fsyncs of the next measurement. */
    public static void flushPageCache() throws IOException {
        run("sync");
    }

    /** Returns the path of a program of this JDK. */
    public static String jdkTool(String name) {
        return Path.of(System.getProperty("java.home"), "bin", name).toString();
    }

    /** Runs a command to its end and returns its output. */
    public static String run(String... command) throws IOException {
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        if (process.onExit().join().exitValue() != 0) {
            throw new IOException(String.join(" ", command) + " failed: " + output);
        }
        return output;
    }

    private static long number(String file, String label) {
        return read(file)
                .lines()
                .filter(line -> line.startsWith(label))
                .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")))
                .sum();
    }

    static String read(String file) {
        try {
            return Files.readString(Path.of("/proc", file));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
