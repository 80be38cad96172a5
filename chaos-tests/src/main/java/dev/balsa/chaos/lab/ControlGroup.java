package dev.balsa.chaos.lab;

import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * A cgroup that limits the memory and CPU time of a running broker. Requires root and cgroup v1 or v2 with the {@code
 * memory} and {@code cpu} controllers. Thread-safe.
 */
public final class ControlGroup implements AutoCloseable {
    private static final Path ROOT = Path.of("/sys/fs/cgroup");
    private static final String PROCESSES = "cgroup.procs";
    private static final int PERIOD_US = 100_000;
    private static final int REMOVE_TRIES = 100;

    /** The control files of each cgroup version. */
    private enum Version {
        ONE("memory.limit_in_bytes", "-1", "cpu.cfs_quota_us", "-1"),
        TWO("memory.max", "max", "cpu.max", "max " + PERIOD_US);

        private final String memoryFile;
        private final String unlimitedMemory;
        private final String cpuFile;
        private final String unlimitedCpu;

        Version(String memoryFile, String unlimitedMemory, String cpuFile, String unlimitedCpu) {
            this.memoryFile = memoryFile;
            this.unlimitedMemory = unlimitedMemory;
            this.cpuFile = cpuFile;
            this.unlimitedCpu = unlimitedCpu;
        }

        String cpu(long quotaUs) {
            return switch (this) {
                case ONE -> Long.toString(quotaUs);
                case TWO -> quotaUs + " " + PERIOD_US;
            };
        }
    }

    private final Version version;
    private final Path memory;
    private final Path cpu;

    private ControlGroup(Version version, Path memory, Path cpu) {
        this.version = version;
        this.memory = memory;
        this.cpu = cpu;
    }

    /** Creates a cgroup without limits, or reuses one of the same name left by a killed run. */
    public static ControlGroup create(String name) throws IOException {
        boolean isOne = Files.isDirectory(ROOT.resolve("memory")) && Files.isDirectory(ROOT.resolve("cpu"));
        if (!isOne) {
            if (!Files.exists(ROOT.resolve("cgroup.controllers"))) {
                throw new IOException("there are no control groups at " + ROOT);
            }
            Files.writeString(ROOT.resolve("cgroup.subtree_control"), "+memory +cpu");
        }
        ControlGroup group = isOne
                ? new ControlGroup(
                        Version.ONE,
                        ROOT.resolve("memory").resolve(name),
                        ROOT.resolve("cpu").resolve(name))
                : new ControlGroup(Version.TWO, ROOT.resolve(name), ROOT.resolve(name));
        Files.createDirectories(group.memory);
        Files.createDirectories(group.cpu);
        group.removeMemoryLimit();
        group.removeCpuLimit();
        return group;
    }

    /** Returns the command prefix that runs a process in this cgroup. */
    List<String> launcher() {
        List<String> command = new ArrayList<>(List.of("sh", "-c"));
        command.add("echo $$ > " + memory.resolve(PROCESSES) + " && echo $$ > " + cpu.resolve(PROCESSES)
                + " && exec \"$@\"");
        command.add("sh");
        return command;
    }

    /** Sets the memory limit. A process that exceeds it is OOM-killed. */
    public void limitMemory(long sizeBytes) throws IOException {
        String limit = Long.toString(sizeBytes);
        try {
            write(memory, version.memoryFile, limit);
        } catch (IOException taken) {
            // cgroup v1 rejects a limit below current usage, whereas v2 kills the process.
            kill();
            write(memory, version.memoryFile, limit);
        }
    }

    public void removeMemoryLimit() throws IOException {
        write(memory, version.memoryFile, version.unlimitedMemory);
    }

    /** @param percent share of one core */
    public void limitCpu(int percent) throws IOException {
        write(cpu, version.cpuFile, version.cpu((long) percent * PERIOD_US / 100));
    }

    public void removeCpuLimit() throws IOException {
        write(cpu, version.cpuFile, version.unlimitedCpu);
    }

    /** Returns the number of 100 ms periods in which the cgroup was throttled. */
    public long throttledPeriods() throws IOException {
        for (String line : Files.readAllLines(cpu.resolve("cpu.stat"))) {
            if (line.startsWith("nr_throttled ")) {
                return Long.parseLong(line.substring(line.indexOf(' ') + 1).strip());
            }
        }
        return 0;
    }

    /** Returns the memory that counts toward the limit, which includes cached files. */
    public long usedBytes() throws IOException {
        String file = version == Version.ONE ? "memory.usage_in_bytes" : "memory.current";
        return Long.parseLong(Files.readString(memory.resolve(file)).strip());
    }

    private void kill() throws IOException {
        for (String pid : Files.readAllLines(memory.resolve(PROCESSES))) {
            ProcessHandle.of(Long.parseLong(pid)).ifPresent(process -> {
                process.destroyForcibly();
                process.onExit().join();
            });
        }
    }

    private static void write(Path group, String file, String value) throws IOException {
        Files.writeString(group.resolve(file), value);
    }

    /** Removes the cgroup. Its processes must have exited. */
    @Override
    public void close() throws IOException {
        remove(memory);
        remove(cpu);
    }

    /**
     * Retries, because a process leaves its cgroup shortly after being reaped: since Linux 6.18, at its last context
     * switch.
     */
    private static void remove(Path group) throws IOException {
        for (int tries = 1; ; tries++) {
            try {
                Files.deleteIfExists(group);
                return;
            } catch (FileSystemException busy) {
                if (tries == REMOVE_TRIES) {
                    throw busy;
                }
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(10));
            }
        }
    }
}
