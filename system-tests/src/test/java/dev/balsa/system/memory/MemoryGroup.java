package dev.balsa.system.memory;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** A control group with a memory limit and no swap, as a container has. Needs root. */
final class MemoryGroup implements AutoCloseable {
    private static final Path VERSION_1 = Path.of("/sys/fs/cgroup/memory");
    private static final Path VERSION_2 = Path.of("/sys/fs/cgroup");

    private final boolean isVersion1 = Files.isDirectory(VERSION_1);
    private final Path group;

    /** Skips the test without the privileges. */
    MemoryGroup(long limitBytes) throws IOException {
        Path parent = isVersion1 ? ownVersion1Group() : VERSION_2;
        assumeTrue(Files.isWritable(parent), "cannot create a control group in " + parent);
        group = Files.createDirectory(
                parent.resolve("balsa-test-" + ProcessHandle.current().pid()));
        Files.writeString(group.resolve(isVersion1 ? "memory.limit_in_bytes" : "memory.max"), "" + limitBytes);
        Path swap = group.resolve(isVersion1 ? "memory.swappiness" : "memory.swap.max");
        if (Files.exists(swap)) {
            Files.writeString(swap, "0");
        }
    }

    private static Path ownVersion1Group() throws IOException {
        return Files.readAllLines(Path.of("/proc/self/cgroup")).stream()
                .map(line -> line.split(":", 3))
                .filter(fields -> fields[1].equals("memory"))
                .map(fields -> Path.of(VERSION_1 + fields[2]))
                .filter(Files::isDirectory)
                .findFirst()
                .orElse(VERSION_1);
    }

    /** Returns a process that joins the group before it runs the command. */
    ProcessBuilder run(List<String> command) {
        List<String> line = new ArrayList<>(List.of(
                "/bin/sh",
                "-c",
                "echo $$ >\"$0\" && exec \"$@\"",
                group.resolve("cgroup.procs").toString()));
        line.addAll(command);
        return new ProcessBuilder(line);
    }

    long oomKills() throws IOException {
        return sum(isVersion1 ? "memory.oom_control" : "memory.events", Set.of("oom_kill"));
    }

    /** The memory of the processes and of their files in a tmpfs, which the kernel cannot reclaim. */
    long unreclaimableBytes() throws IOException {
        return sum("memory.stat", Set.of(isVersion1 ? "rss" : "anon", "shmem"));
    }

    private long sum(String file, Set<String> names) throws IOException {
        return Files.readAllLines(group.resolve(file)).stream()
                .map(line -> line.split(" ", 2))
                .filter(fields -> names.contains(fields[0]))
                .mapToLong(fields -> Long.parseLong(fields[1]))
                .sum();
    }

    /** Its processes must have ended. */
    @Override
    public void close() throws IOException {
        Files.delete(group);
    }
}
