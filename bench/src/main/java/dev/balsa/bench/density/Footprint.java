package dev.balsa.bench.density;

import dev.balsa.bench.Await;
import dev.balsa.bench.compare.ProcessUsage;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/** Reads the resource use of broker processes, as the mean per broker unless stated otherwise. Linux only. */
final class Footprint {
    static final double MIB = 1 << 20;

    private Footprint() {}

    /** Percent of one core, while {@code activity} runs. */
    static double cpuPercent(List<Long> pids, Runnable activity) {
        ProcessUsage before = ProcessUsage.of(pids);
        long startNanos = System.nanoTime();
        activity.run();
        double seconds = (System.nanoTime() - startNanos) / 1e9;
        return 100 * ProcessUsage.of(pids).since(before).cpuSeconds() / seconds / pids.size();
    }

    static double residentMib(List<Long> pids) throws IOException {
        double kib = 0;
        for (long pid : pids) {
            for (String line : Files.readAllLines(Path.of("/proc/" + pid + "/status"))) {
                kib += line.startsWith("VmRSS:") ? Long.parseLong(line.replaceAll("\\D", "")) : 0;
            }
        }
        return kib / 1024 / pids.size();
    }

    /** Of the broker with the most. */
    static long openFiles(List<Long> pids) throws IOException {
        long most = 0;
        for (long pid : pids) {
            try (Stream<Path> files = Files.list(Path.of("/proc/" + pid + "/fd"))) {
                most = Math.max(most, files.count());
            }
        }
        return most;
    }

    /** The reachable objects of one broker. Forces a full garbage collection. */
    static double liveHeapMib(long pid) throws IOException {
        String jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
        Process process = new ProcessBuilder(jcmd, Long.toString(pid), "GC.class_histogram").start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
        return Long.parseLong(output.substring(output.lastIndexOf(' ') + 1)) / MIB;
    }

    /** The size of the files, once preallocation has stopped. */
    static double settledDiskMib(Path directory) {
        long bytes = -1;
        for (long latest = sizeOf(directory.toFile()); Math.abs(latest - bytes) > MIB || bytes < 0; ) {
            bytes = latest;
            Await.pause(Duration.ofSeconds(2));
            latest = sizeOf(directory.toFile());
        }
        return bytes / MIB / Subject.BROKERS;
    }

    /** Tolerates files that are renamed meanwhile. */
    private static long sizeOf(File file) {
        File[] children = file.listFiles();
        return children == null
                ? file.length()
                : Stream.of(children).mapToLong(Footprint::sizeOf).sum();
    }
}
