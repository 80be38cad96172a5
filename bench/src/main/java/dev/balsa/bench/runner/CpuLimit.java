package dev.balsa.bench.runner;

import java.io.IOException;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Pins the brokers to some cores, and this JVM to the others until it is closed. Needs {@code taskset}. */
public final class CpuLimit implements AutoCloseable {
    /** The description of the option {@code --broker-cores}. */
    public static final String OPTION =
            "After the warm-up, all brokers share this many cores, and the clients get the others. 0 pins nothing.";

    private static final String ALLOWED = "Cpus_allowed_list:";
    private static final int ATTEMPTS = 5;

    private final List<Integer> cores;
    private final int brokerCores;

    /** @param brokerCores fewer than this JVM may use; 0 for no limit */
    public CpuLimit(int brokerCores) {
        this.brokerCores = brokerCores;
        this.cores = Machine.read("self/status")
                .lines()
                .filter(line -> line.startsWith(ALLOWED))
                .flatMap(line ->
                        Stream.of(line.substring(ALLOWED.length()).strip().split(",", -1)))
                .map(range -> range.split("-", -1))
                .flatMap(ends -> IntStream.rangeClosed(
                                Integer.parseInt(ends[0]), Integer.parseInt(ends[ends.length - 1]))
                        .boxed())
                .toList();
        if (brokerCores < 0 || brokerCores >= cores.size()) {
            throw new IllegalArgumentException("--broker-cores must be from 0 to " + (cores.size() - 1));
        }
    }

    /** Starts the limit. Call it again after starting a broker, which inherits the cores of this JVM. */
    public void apply(List<Long> brokerPids) throws IOException {
        if (brokerCores > 0) {
            for (long pid : brokerPids) {
                pin(pid, cores.subList(0, brokerCores));
            }
            pin(ProcessHandle.current().pid(), cores.subList(brokerCores, cores.size()));
        }
    }

    /** Returns the number of cores that this JVM may use under the limit. */
    public int clientCores() {
        return cores.size() - brokerCores;
    }

    private static void pin(long pid, List<Integer> allowed) throws IOException {
        String list = allowed.stream().map(String::valueOf).collect(Collectors.joining(","));
        for (int attempt = 1; ; attempt++) {
            try {
                Machine.run("taskset", "--all-tasks", "--cpu-list", "--pid", list, Long.toString(pid));
                return;
            } catch (IOException e) {
                // The command fails if a thread ends while it runs.
                if (attempt == ATTEMPTS) {
                    throw e;
                }
            }
        }
    }

    @Override
    public void close() throws IOException {
        if (brokerCores > 0) {
            pin(ProcessHandle.current().pid(), cores);
        }
    }
}
