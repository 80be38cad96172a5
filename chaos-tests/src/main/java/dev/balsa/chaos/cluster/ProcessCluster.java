package dev.balsa.chaos.cluster;

import dev.balsa.broker.config.PortBlock;
import dev.balsa.cli.local.BrokerProcess;
import dev.balsa.cli.local.Directories;
import dev.balsa.cli.local.JvmCommandLine;
import dev.balsa.cli.local.LocalPorts;
import dev.balsa.cli.local.LocalSecurity;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * A cluster started by {@code balsa up} from this JVM's class path, with its own directory and ports. Its processes are
 * killed on {@link #close} or JVM exit. If a run is killed, the next run in the same directory cleans up. The
 * brokers differ in their {@link BrokerCores}, by the system property {@code seed}.
 */
public final class ProcessCluster implements AutoCloseable {
    /**
     * The broker option for tests and benchmarks that aim faults at leaders, or attribute every leader change to a
     * fault.
     */
    public static final String NO_LEADER_BALANCING = "auto.leader.rebalance.enable=false";

    private static final String DISTRIBUTION = "balsa.distribution";
    private static final String AUTO_CREATE_TOPICS = "auto.create.topics.enable=";

    private final long seed = Long.getLong("seed", 1);
    private final Path home;
    private volatile int brokers;
    private final LocalPorts ports;
    private final List<String> configs;
    private final ExitHook cleanUp;
    private volatile Map<String, String> variables = Map.of();
    private volatile boolean isSecure;
    private volatile boolean seesAllCores;
    private volatile Supplier<List<String>> launcher = ProcessCluster::launcher;
    private volatile Duration commandTimeout = Duration.ofMinutes(2);

    private ProcessCluster(Path home, int brokers, PortBlock block, List<String> configs) {
        this.home = home;
        this.brokers = brokers;
        this.ports = new LocalPorts(block.first());
        this.configs = configs;
        this.cleanUp = new ExitHook("balsa-cluster", () -> {
            try (block) {
                for (int id = 1; id <= this.brokers; id++) {
                    broker(id).kill();
                }
            }
        });
    }

    /**
     * Prepares a new cluster without starting it.
     *
     * @param home holds the cluster directory and profile; a cluster left by an earlier run is stopped and deleted
     * @param configs broker options, each as {@code key=value}. As in production, and unlike under plain
     *     {@code balsa up}, topics are not created automatically by default: a late write must not bring back a lost or
     *     deleted topic.
     */
    public static ProcessCluster in(Path home, int brokers, List<String> configs) throws IOException {
        Files.createDirectories(home);
        ProcessCluster cluster = new ProcessCluster(home, brokers, PortBlock.reserve(), configs);
        if (Files.exists(cluster.directory().resolve("cluster.properties"))) {
            cluster.balsa("down", "--dir", cluster.directory().toString());
        }
        Directories.delete(cluster.directory());
        return cluster;
    }

    /** Makes the first {@link #up} create the cluster with {@code --secure}. */
    public ProcessCluster secure() {
        isSecure = true;
        return this;
    }

    /** Returns the number of event loops that a broker has, except after {@link #from}. */
    public int eventLoops(int brokerId) {
        return BrokerCores.eventLoops(seed, brokerId);
    }

    /**
     * Runs the brokers and commands of an unpacked distribution instead of those of {@link #launcher()}, for a
     * benchmark. The brokers see all cores of the machine.
     */
    public ProcessCluster from(Path distribution) {
        seesAllCores = true;
        launcher = () -> List.of(distribution.resolve("bin/balsa").toString());
        return this;
    }

    /** Adds environment variables to later commands, and to the brokers that {@link #up} starts. */
    public ProcessCluster environment(Map<String, String> added) {
        variables = Map.copyOf(added);
        return this;
    }

    /** Sets the time that a command may take. The default is two minutes. */
    public ProcessCluster commandTimeout(Duration timeout) {
        commandTimeout = timeout;
        return this;
    }

    /** Returns {@code bootstrap.servers} and, for a secure cluster, the options that log in as the administrator. */
    public Map<String, String> clientOptions() {
        Map<String, String> options =
                new HashMap<>(isSecure ? new LocalSecurity(directory()).adminOptions() : Map.of());
        options.put("bootstrap.servers", bootstrap());
        return options;
    }

    /** Starts all brokers that are not running and waits until they are ready. */
    public CommandResult up() throws IOException {
        List<String> arguments = new ArrayList<>(List.of(
                "up",
                "--brokers",
                Integer.toString(brokers),
                "--dir",
                directory().toString()));
        if (!Files.exists(directory().resolve("cluster.properties"))) {
            arguments.addAll(List.of("--port", Integer.toString(ports.first())));
        }
        for (int id = 1; id <= brokers && !seesAllCores; id++) {
            Files.createDirectories(brokerDirectory(id));
            Files.writeString(broker(id).jvmOptions(), BrokerCores.jvmOption(seed, id));
        }
        if (isSecure) {
            arguments.add("--secure");
        }
        if (configs.stream().noneMatch(config -> config.startsWith(AUTO_CREATE_TOPICS))) {
            arguments.addAll(List.of("--config", AUTO_CREATE_TOPICS + false));
        }
        configs.forEach(config -> arguments.addAll(List.of("--config", config)));
        return balsa(arguments.toArray(String[]::new)).expectSuccess();
    }

    /** Makes the next {@link #up} add brokers. */
    public void growTo(int count) {
        brokers = count;
    }

    public Path directory() {
        return home.resolve("cluster");
    }

    public Path brokerDirectory(int brokerId) {
        return directory().resolve("broker-" + brokerId);
    }

    public String endpoint(int brokerId) {
        return ports.endpoint(brokerId);
    }

    /** The addresses of the Kafka listeners, as a value for {@code bootstrap.servers}. */
    public String kafkaBootstrap() {
        return IntStream.rangeClosed(1, brokers).mapToObj(ports::kafkaEndpoint).collect(Collectors.joining(","));
    }

    public String bootstrap() {
        return IntStream.rangeClosed(1, brokers).mapToObj(this::endpoint).collect(Collectors.joining(","));
    }

    public int brokers() {
        return brokers;
    }

    /** Starts a stopped broker as a child of this process, so that its exit code is available. */
    public Process start(int brokerId) throws IOException {
        return start(brokerId, Map.of());
    }

    /** @param environment variables to add */
    public Process start(int brokerId, Map<String, String> environment) throws IOException {
        List<String> command = new ArrayList<>(launcher.get());
        command.addAll(List.of("server", "start", "--config"));
        Map<String, String> all = new HashMap<>(environment);
        if (!seesAllCores) {
            // The launcher may be a script, so the option cannot be an argument.
            all.merge("JDK_JAVA_OPTIONS", BrokerCores.jvmOption(seed, brokerId), (given, cores) -> given + " " + cores);
        }
        return broker(brokerId).start(command, all);
    }

    public BrokerProcess broker(int brokerId) {
        return new BrokerProcess(brokerDirectory(brokerId));
    }

    /** Sends SIGKILL and waits for the process to exit. */
    public void kill(int brokerId) throws IOException {
        ProcessHandle process = process(brokerId);
        process.destroyForcibly();
        process.onExit().join();
    }

    /** Sends SIGKILL to all brokers simultaneously. */
    public void killAll() throws IOException {
        List<ProcessHandle> processes = new ArrayList<>();
        for (int id = 1; id <= brokers; id++) {
            processes.add(process(id));
        }
        processes.forEach(ProcessHandle::destroyForcibly);
        processes.forEach(process -> process.onExit().join());
    }

    /** Sends SIGSTOP. The process keeps its connections open. */
    public void pause(int brokerId) throws IOException {
        BrokerProcess.signal(process(brokerId), "STOP");
    }

    /** Sends SIGCONT. */
    public void resume(int brokerId) throws IOException {
        BrokerProcess.signal(process(brokerId), "CONT");
    }

    public ProcessHandle process(int brokerId) throws IOException {
        return broker(brokerId).running().orElseThrow(() -> new IOException("broker " + brokerId + " is not running"));
    }

    /** Runs a {@code balsa} command against this cluster. */
    public CommandResult balsa(String... arguments) throws IOException {
        return balsa(InputStream.nullInputStream(), arguments);
    }

    /** Runs a {@code balsa} command with this standard input. */
    public CommandResult balsa(InputStream input, String... arguments) throws IOException {
        List<String> command = new ArrayList<>(launcher.get());
        command.addAll(Arrays.asList(arguments));
        Path output = Files.createTempFile(home, "command", ".out");
        Path errors = Files.createTempFile(home, "command", ".err");
        ProcessBuilder builder = new ProcessBuilder(command);
        Map<String, String> environment = builder.environment();
        environment.put("BALSA_STATE", home.toString());
        environment.remove("BALSA_PROFILE");
        environment.remove("BALSA_BOOTSTRAP");
        environment.putAll(variables);
        builder.redirectOutput(output.toFile()).redirectError(errors.toFile());
        try {
            Process process = builder.start();
            IOException inputFailure = null;
            try (var stdin = process.getOutputStream()) {
                input.transferTo(stdin);
            } catch (IOException e) {
                // A command that rejects its input exits before reading all of it.
                inputFailure = e;
            }
            if (!process.waitFor(commandTimeout.toSeconds(), TimeUnit.SECONDS)) {
                process.destroyForcibly();
                throw new IOException("balsa " + String.join(" ", arguments) + " did not exit within "
                        + commandTimeout.toSeconds() + " s: " + Files.readString(errors));
            }
            if (inputFailure != null && process.exitValue() == 0) {
                throw new IOException(
                        "balsa " + String.join(" ", arguments) + " succeeded without reading its input", inputFailure);
            }
            return new CommandResult(
                    List.of(arguments),
                    process.exitValue(),
                    Files.readString(output, StandardCharsets.ISO_8859_1),
                    Files.readString(errors));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", e);
        } finally {
            Files.delete(output);
            Files.delete(errors);
        }
    }

    /**
     * Returns the command line of {@code balsa}: from the installation named by {@value #DISTRIBUTION} if set,
     * otherwise from this JVM's class path.
     */
    public static List<String> launcher() {
        String distribution = System.getProperty(DISTRIBUTION);
        if (distribution != null) {
            return new ArrayList<>(List.of(Path.of(distribution, "bin", "balsa").toString()));
        }
        List<String> command = new ArrayList<>(java());
        command.addAll(ClassArchive.classPathOptions());
        command.add("dev.balsa.cli.Balsa");
        return command;
    }

    /** Returns the command line of a short-lived JVM, without a class path. */
    public static List<String> java() {
        return JvmCommandLine.java("-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1");
    }

    @Override
    public void close() throws IOException {
        cleanUp.close();
    }

    /** Deletes the cluster's files. The brokers must have exited. */
    public void delete() throws IOException {
        Directories.delete(home);
    }
}
