package dev.balsa.bench.cluster;

import dev.balsa.broker.config.PortBlock;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** The brokers of Kafka or NATS, with their ports. They are killed on {@link #close} or JVM exit. */
final class ChildProcesses implements AutoCloseable {
    /** Separates the ports between brokers from those for clients. */
    static final int PEER_PORT_OFFSET = 100;

    private final PortBlock ports;
    private final Map<Integer, Process> processes = new ConcurrentSkipListMap<>();

    ChildProcesses() throws IOException {
        this.ports = PortBlock.reserve();
        Runtime.getRuntime().addShutdownHook(Thread.ofPlatform().unstarted(this::killAll));
    }

    String address(int portOffset) {
        return "127.0.0.1:" + (ports.first() + portOffset);
    }

    /** Returns a comma-separated list with an item for each broker. */
    static String join(int brokers, IntFunction<String> item) {
        return IntStream.rangeClosed(1, brokers).mapToObj(item).collect(Collectors.joining(","));
    }

    Process start(int broker, Path home, List<String> command) throws IOException {
        Process process = new ProcessBuilder(command)
                .directory(home.toFile())
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(
                        home.resolve("server.log").toFile()))
                .start();
        processes.put(broker, process);
        return process;
    }

    ProcessHandle process(int broker) {
        return Objects.requireNonNull(processes.get(broker), "the broker was never started")
                .toHandle();
    }

    List<Long> pids() {
        return processes.values().stream().map(Process::pid).toList();
    }

    private void killAll() {
        processes.values().forEach(Process::destroyForcibly);
        processes.values().forEach(process -> process.onExit().join());
    }

    @Override
    public void close() {
        killAll();
        ports.close();
    }
}
