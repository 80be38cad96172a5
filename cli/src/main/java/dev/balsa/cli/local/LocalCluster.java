package dev.balsa.cli.local;

import dev.balsa.broker.server.DecommissionMarker;
import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Units;
import dev.balsa.log.DataDirectory;
import dev.balsa.log.Provisioning;
import dev.balsa.log.io.NioFileIo;
import java.io.IOException;
import java.io.Reader;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The directories and processes of one local cluster. */
final class LocalCluster {
    private static final String AUTO_CREATE_TOPICS = "auto.create.topics.enable";
    private static final String HTTP_LISTENER = "http.listener";
    private static final String KAFKA_LISTENER = "kafka.listener";
    /** As in bin/balsa. It replaces the huge pages that this process would pass on. */
    private static final Map<String, String> SMALL_ENVIRONMENT =
            Map.of("MALLOC_ARENA_MAX", "1", "GLIBC_TUNABLES", "glibc.malloc.mmap_threshold=131072");

    /**
     * The requested cluster.
     *
     * @param brokers 0 for the existing count or the default
     * @param port 0 for the existing port or the default
     * @param configs options for newly created brokers
     * @param secure false for the existing choice or plaintext
     * @param small false for the existing choice or the default memory
     */
    record Spec(int brokers, int port, Map<String, String> configs, boolean secure, boolean small) {}

    private final ClusterLayout layout;

    private LocalCluster(ClusterLayout layout) {
        this.layout = layout;
    }

    /**
     * Opens or creates the cluster in a directory. Brokers can be added but not removed, since their replicas would be
     * lost.
     */
    static LocalCluster openOrCreate(Path directory, Spec spec) throws IOException {
        ClusterLayout existing = ClusterLayout.load(directory);
        return existing == null ? create(directory, spec) : extend(existing, spec);
    }

    static Optional<LocalCluster> open(Path directory) throws IOException {
        return Optional.ofNullable(ClusterLayout.load(directory)).map(LocalCluster::new);
    }

    private static LocalCluster create(Path directory, Spec spec) throws IOException {
        int count = spec.brokers() != 0 ? spec.brokers() : spec.small() ? 1 : ClusterLayout.DEFAULT_BROKERS;
        int firstPort = spec.port() == 0 ? ClusterLayout.DEFAULT_PORT : spec.port();
        List<String> controllers = IntStream.rangeClosed(1, ClusterLayout.controllersFor(count))
                .mapToObj(id -> id + "@" + new LocalPorts(firstPort).peerEndpoint(id))
                .toList();
        ClusterLayout layout = new ClusterLayout(directory, count, firstPort, controllers, spec.secure(), spec.small());
        requireFreePorts(
                layout.ports().all(count),
                "--any-port, another first port such as --port 19092, or stop the process that uses it");
        Files.createDirectories(directory);
        if (layout.secure()) {
            layout.security().create(List.of("localhost", "127.0.0.1", "::1"), layout.bootstrap());
        }
        Map<String, String> configs = layout.store().provide(spec.configs());
        for (int id : layout.brokerIds()) {
            prepare(layout, id, configs);
        }
        // Last, so that an interrupted creation is repeated.
        layout.save();
        return new LocalCluster(layout);
    }

    private static LocalCluster extend(ClusterLayout layout, Spec spec) throws IOException {
        int brokers = spec.brokers();
        if (spec.secure() && !layout.secure()) {
            throw new CommandFailure(
                    ExitCode.CONFLICT,
                    "the cluster in " + layout.directory() + " was created without --secure",
                    "choose another --dir for a secure cluster");
        }
        if (spec.small() && !layout.small()) {
            throw new CommandFailure(
                    ExitCode.CONFLICT,
                    "the cluster in " + layout.directory() + " was created without --small",
                    "choose another --dir for a small cluster");
        }
        if (spec.port() != 0 && spec.port() != layout.port()) {
            throw new CommandFailure(
                    ExitCode.CONFLICT,
                    "the cluster in " + layout.directory() + " uses ports from " + layout.port() + " on",
                    "omit --port, or choose another --dir for a second cluster");
        }
        if (brokers != 0 && brokers < layout.brokers()) {
            throw new CommandFailure(
                    ExitCode.CONFLICT,
                    "the cluster in " + layout.directory() + " has " + layout.brokers() + " brokers, which hold data",
                    "omit --brokers, or choose another --dir for a smaller cluster");
        }
        if (brokers <= layout.brokers()) {
            return new LocalCluster(layout);
        }
        ClusterLayout larger = layout.withBrokers(brokers);
        // All brokers need the same store.
        Map<String, String> configs = new LinkedHashMap<>(spec.configs());
        configs.keySet().removeIf(name -> name.startsWith(LocalStore.OPTION_PREFIX));
        configs.putAll(new LocalCluster(layout).storeOptions());
        for (int id = layout.brokers() + 1; id <= brokers; id++) {
            prepare(larger, id, configs);
        }
        larger.save();
        return new LocalCluster(larger);
    }

    /**
     * Checks whether a broker has lost its data directory. It then joins as a new replica when it starts.
     *
     * @return false if the directory is there
     */
    boolean replaceLostDisk(int brokerId) throws IOException {
        if (!isLost(brokerId)) {
            return false;
        }
        if (lostDirectories(members()).equals(members())) {
            throw new CommandFailure(
                    ExitCode.CONFLICT,
                    "the data directories of all brokers are missing",
                    "restore them, or start a new cluster with another --dir");
        }

        return true;
    }

    /** Whether a majority of the initial controllers has lost its data, which takes a forced recovery. */
    boolean hasLostMajority() throws IOException {
        int controllers = layout.controllers().size();
        return lostDirectories(IntStream.rangeClosed(1, controllers).boxed().toList())
                        .size()
                > (controllers - 1) / 2;
    }

    private List<Integer> lostDirectories(List<Integer> brokerIds) throws IOException {
        List<Integer> lost = new ArrayList<>();
        for (int id : brokerIds) {
            if (isLost(id)) {
                lost.add(id);
            }
        }
        return lost;
    }

    /** Returns the ids of the brokers that have not been decommissioned. */
    List<Integer> members() {
        return layout.brokerIds().stream()
                .filter(id -> !Files.exists(data(layout, id).resolve(DecommissionMarker.FILE)))
                .toList();
    }

    private boolean isLost(int brokerId) throws IOException {

        Path data = data(layout, brokerId);
        if (!Files.exists(data)) {
            return true;
        }
        try (Stream<Path> content = Files.list(data)) {
            return content.findAny().isEmpty();
        }
    }

    private static Path data(ClusterLayout layout, int brokerId) {
        return layout.brokerDirectory(brokerId).resolve("data");
    }

    private static String votersOption(ClusterLayout layout) {
        return "controller.quorum.voters=" + String.join(",", layout.controllers());
    }

    private static void prepare(ClusterLayout layout, int brokerId, Map<String, String> configs) throws IOException {
        Path home = layout.brokerDirectory(brokerId);
        Path data = data(layout, brokerId);
        Files.createDirectories(home);
        // Makes the directory non-empty, so that it is not taken for a lost one before its first start.
        new Provisioning(new NioFileIo(), List.of(data), UUID::randomUUID).reserveIncarnation(brokerId);
        boolean controller = brokerId <= layout.controllers().size();
        List<String> lines = new ArrayList<>();
        lines.add("# Broker " + brokerId + " of a local cluster, written by balsa up.");
        lines.add("node.id=" + brokerId);
        lines.add("process.roles=" + (controller ? "controller,broker" : "broker"));
        lines.add(votersOption(layout));
        lines.add("listener=" + layout.ports().endpoint(brokerId));
        lines.add("peer.listener=" + layout.ports().peerEndpoint(brokerId));
        lines.add("log.dir=" + data.toAbsolutePath());
        if (configs.keySet().stream().noneMatch(key -> key.startsWith("journal."))) {
            lines.add("journal.count=1");
            lines.add("journal.preallocate=false");
        }
        if (!configs.containsKey(AUTO_CREATE_TOPICS)) {
            lines.add(AUTO_CREATE_TOPICS + "=true");
        }
        if (!configs.containsKey(HTTP_LISTENER)) {
            lines.add(HTTP_LISTENER + "=" + layout.ports().httpEndpoint(brokerId));
        }
        if (!configs.containsKey(KAFKA_LISTENER)) {
            lines.add(KAFKA_LISTENER + "=" + layout.ports().kafkaEndpoint(brokerId));
        }
        Map<String, String> options =
                new LinkedHashMap<>(layout.secure() ? layout.security().brokerOptions() : Map.of());
        options.putAll(configs);
        options.forEach((key, value) -> lines.add(key + "=" + value));
        DurableFile.write(new BrokerProcess(home).config(), String.join("\n", lines) + "\n");
    }

    /** Deletes the files of a stopped cluster, and its directory unless that holds other files. */
    void purge() throws IOException {
        // Finds a broker that was started by hand, and so has no PID file.
        for (int id : layout.brokerIds()) {
            if (isLocked(data(layout, id))) {
                throw new CommandFailure(
                        ExitCode.CONFLICT, "a process still uses " + data(layout, id), "again after stopping it");
            }
        }
        for (int id : layout.brokerIds()) {
            Directories.delete(layout.brokerDirectory(id));
        }
        if (layout.secure()) {
            Directories.delete(layout.security().directory());
        }
        layout.store().purge();
        // Last, so that an interrupted purge can be repeated.
        Files.delete(layout.directory().resolve(ClusterLayout.FILE));
        if (!Files.isSymbolicLink(layout.directory())) {
            // Has no effect on a mount point or a directory with content.
            var _ = layout.directory().toFile().delete();
        }
    }

    private static boolean isLocked(Path data) throws IOException {
        try (FileChannel lock = FileChannel.open(data.resolve(DataDirectory.LOCK), StandardOpenOption.WRITE)) {
            return lock.tryLock() == null;
        } catch (NoSuchFileException e) {
            return false;
        }
    }

    /** Returns whether a majority of the initial controllers is running. */
    boolean hasQuorum() throws IOException {
        int running = 0;
        for (int id = 1; id <= layout.controllers().size(); id++) {
            running += running(id).isPresent() ? 1 : 0;
        }
        return running > layout.controllers().size() / 2;
    }

    /**
     * Fails if another cluster has taken the port of a stopped broker, since its readiness would be mistaken for ours.
     */
    void requireFreePort(int brokerId) throws IOException {
        requireFreePorts(List.of(layout.port() + brokerId - 1), "stop the process that uses it");
    }

    ClusterLayout layout() {
        return layout;
    }

    Optional<ProcessHandle> running(int brokerId) throws IOException {
        return process(brokerId).running();
    }

    ProcessHandle start(int brokerId) throws IOException {
        List<String> command =
                new ArrayList<>((layout.small() ? JvmCommandLine.SMALL : JvmCommandLine.SERVER).withCache());
        Path options = process(brokerId).jvmOptions();
        if (Files.exists(options)) {
            // Just before the main class, so that they override the installation's options.
            command.add(command.size() - 1, "@" + options);
        }
        return start(brokerId, command);
    }

    ProcessHandle start(int brokerId, List<String> serverCommand) throws IOException {

        return process(brokerId).startDetached(serverCommand, layout.small() ? SMALL_ENVIRONMENT : Map.of());
    }

    /** Returns the addresses of the brokers' Kafka listeners, omitting disabled ones. */
    List<String> kafkaEndpoints() throws IOException {
        List<String> endpoints = new ArrayList<>();
        for (int id : members()) {
            String endpoint = options(id).getProperty(KAFKA_LISTENER, "").strip();
            if (!endpoint.isEmpty()) {
                endpoints.add(endpoint);
            }
        }
        return endpoints;
    }

    /** Returns the addresses of the brokers' HTTP listeners, omitting disabled ones. */
    List<String> httpUrls() throws IOException {
        List<String> urls = new ArrayList<>();
        for (int id : members()) {
            String endpoint = httpListener(id);
            if (endpoint != null && !endpoint.isBlank()) {
                boolean isTls = layout.secure() && !"false".equals(options(id).getProperty("http.ssl.enable"));
                urls.add((isTls ? "https://" : "http://") + endpoint.strip());
            }
        }
        return urls;
    }

    /** Returns the names of the requested options that no broker has, because all brokers existed already. */
    List<String> ignoredOptions(Map<String, String> requested) throws IOException {
        Map<String, String> ignored = new TreeMap<>(Units.expand(requested));
        for (int id : members()) {
            Map<String, String> options = new TreeMap<>();
            options(id)
                    .forEach((name, value) ->
                            options.put(name.toString(), value.toString().strip()));
            options.keySet().retainAll(requested.keySet());
            ignored.entrySet().removeAll(Units.expand(options).entrySet());
        }
        return List.copyOf(ignored.keySet());
    }

    Map<String, String> storeOptions() throws IOException {
        Properties all = options(members().getFirst());
        Map<String, String> store = new TreeMap<>();
        all.stringPropertyNames().stream()
                .filter(name -> name.startsWith(LocalStore.OPTION_PREFIX))
                .forEach(name -> store.put(name, all.getProperty(name)));
        return store;
    }

    private @Nullable String httpListener(int brokerId) throws IOException {
        return options(brokerId).getProperty(HTTP_LISTENER);
    }

    private Properties options(int brokerId) throws IOException {
        Properties options = new Properties();
        try (Reader in = Files.newBufferedReader(configFile(brokerId))) {
            options.load(in);
        }
        return options;
    }

    private Path configFile(int brokerId) {
        return process(brokerId).config();
    }

    BrokerProcess process(int brokerId) {
        return new BrokerProcess(layout.brokerDirectory(brokerId));
    }

    private static void requireFreePorts(List<Integer> ports, String advice) throws IOException {
        for (int port : ports) {
            try (ServerSocket probe = new ServerSocket()) {
                probe.setReuseAddress(true);
                probe.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
            } catch (BindException e) {
                throw new CommandFailure(ExitCode.CONFLICT, "port " + port + " on 127.0.0.1 is in use", advice);
            }
        }
    }
}
