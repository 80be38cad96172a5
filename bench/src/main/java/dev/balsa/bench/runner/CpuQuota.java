package dev.balsa.bench.runner;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Limits processes to a share of one core with a control group, until it is closed. Needs root. */
public final class CpuQuota implements AutoCloseable {
    private static final Path VERSION_1 = Path.of("/sys/fs/cgroup/cpu");
    private static final Path VERSION_2 = Path.of("/sys/fs/cgroup");

    /** Short, so that the processes seem to run on a slower core, without long pauses. */
    private static final int PERIOD_US = 20_000;

    private final Path root = Files.isDirectory(VERSION_1) ? VERSION_1 : VERSION_2;
    private final Path group =
            root.resolve("balsa-bench-" + ProcessHandle.current().pid());

    /** @param percent of one core, for all processes together; at least 5 */
    public void apply(List<Long> pids, int percent) throws IOException {
        int quotaUs = PERIOD_US / 100 * percent;
        Files.createDirectories(group);
        if (root.equals(VERSION_1)) {
            Files.writeString(group.resolve("cpu.cfs_period_us"), Integer.toString(PERIOD_US));
            Files.writeString(group.resolve("cpu.cfs_quota_us"), Integer.toString(quotaUs));
        } else {
            Files.writeString(group.resolve("cpu.max"), quotaUs + " " + PERIOD_US);
        }
        for (long pid : pids) {
            Files.writeString(group.resolve("cgroup.procs"), Long.toString(pid));
        }
    }

    @Override
    public void close() throws IOException {
        if (Files.isDirectory(group)) {
            for (String pid : Files.readAllLines(group.resolve("cgroup.procs"))) {
                Files.writeString(root.resolve("cgroup.procs"), pid);
            }
            Files.delete(group);
        }
    }
}
