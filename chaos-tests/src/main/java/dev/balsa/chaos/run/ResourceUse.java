package dev.balsa.chaos.run;

import com.sun.management.UnixOperatingSystemMXBean;
import dev.balsa.chaos.lab.BrokerHost;
import dev.balsa.chaos.lab.LabCluster;
import dev.balsa.cli.Units;
import java.io.File;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/**
 * What a run occupies at the end of a round, before the round's data is deleted.
 *
 * @param heapBytes the harness's heap after a garbage collection
 * @param threads the harness's platform threads
 * @param descriptors the harness's open files and sockets
 * @param processes the harness's descendants, which should be only the brokers
 * @param brokerMemoryBytes the resident memory of all brokers; 0 on a system other than Linux
 * @param brokerDataBytes the files in the data directories of all brokers
 * @param freeDiskBytes the space that is left for the output directory
 */
public record ResourceUse(
        long heapBytes,
        int threads,
        long descriptors,
        long processes,
        long brokerMemoryBytes,
        long brokerDataBytes,
        long freeDiskBytes) {
    static ResourceUse measure(LabCluster cluster, Path output) throws IOException {
        ManagementFactory.getMemoryMXBean().gc();
        long memoryBytes = 0;
        long dataBytes = 0;
        for (BrokerHost host : cluster.hosts()) {
            Long pid = host.pid();
            memoryBytes += pid == null ? 0 : residentBytes(pid);
            dataBytes += sizeBytes(host.disk().data().toFile());
        }
        return new ResourceUse(
                ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed(),
                ManagementFactory.getThreadMXBean().getThreadCount(),
                ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
                        ? unix.getOpenFileDescriptorCount()
                        : 0,
                ProcessHandle.current().descendants().count(),
                memoryBytes,
                dataBytes,
                Files.getFileStore(output).getUsableSpace());
    }

    private static long residentBytes(long pid) throws IOException {
        try {
            return Files.readAllLines(Path.of("/proc", Long.toString(pid), "status")).stream()
                    .filter(line -> line.startsWith("VmRSS:"))
                    .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")) << 10)
                    .sum();
        } catch (NoSuchFileException exitedOrNotLinux) {
            return 0;
        }
    }

    /** Unlike {@link Files#walk}, this tolerates files that the broker deletes meanwhile. */
    private static long sizeBytes(File file) {
        File[] children = file.listFiles();
        if (children == null) {
            return file.length();
        }
        long sum = 0;
        for (File child : children) {
            sum += sizeBytes(child);
        }
        return sum;
    }

    @Override
    public String toString() {
        return "harness: " + Units.printBytes(heapBytes) + " of heap, " + threads + " threads, " + descriptors
                + " descriptors, " + processes + " processes; brokers: " + Units.printBytes(brokerMemoryBytes)
                + " of memory, " + Units.printBytes(brokerDataBytes) + " of data; " + Units.printBytes(freeDiskBytes)
                + " of disk free";
    }
}
