package dev.balsa.cli.local;

import dev.balsa.broker.config.BrokerKeys;
import dev.balsa.broker.config.PortBlock;
import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Profile;
import dev.balsa.cli.Profiles;
import dev.balsa.cli.Terminal;
import dev.balsa.cli.Units;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "up",
        description = {
            "Starts a local cluster.",
            "If the cluster already exists, starts only the brokers that are not running.",
            "A file broker-N/jvm.options in the cluster's directory adds JVM options for that broker."
        },
        footer = {
            "",
            "Examples:",
            "  balsa up",
            "  balsa up --secure",
            "  balsa up --small",
            "  balsa up --brokers 4 --port 19092 --dir /tmp/four"
        })
public final class UpCommand implements Callable<Integer> {
    static final Duration TIMEOUT = Duration.ofMinutes(3);

    @Mixin
    private Terminal terminal = new Terminal();

    @Option(
            names = "--brokers",
            paramLabel = "N",
            description =
                    "Number of brokers, 1 to 32 (default: 3, 1 with --small, or the size of the existing cluster).")
    private int brokers;

    @Option(
            names = "--dir",
            paramLabel = "D",
            description = "Directory of the cluster (default: cluster in the state directory).")
    private @Nullable Path directory;

    @Option(
            names = "--port",
            paramLabel = "P",
            description = "Client port of the first broker. Further brokers use consecutive ports; peer ports are "
                    + "100 higher, HTTP ports 200 and Kafka ports 300 (default: 9092).")
    private int port;

    @Option(
            names = "--any-port",
            description = "Create the cluster on free ports. An existing cluster keeps its ports.")
    private boolean anyPort;

    @Option(
            names = "--config",
            paramLabel = "KEY=VALUE",
            description = "Option for newly created brokers, see: balsa server check-config --help.")
    private Map<String, String> configs = new LinkedHashMap<>();

    @Option(
            names = "--secure",
            description =
                    "Create the cluster with TLS, authentication and ACLs. Its CA and certificates go to security/"
                            + " in its directory, and further commands run as the administrator.")
    private boolean secure;

    @Option(
            names = "--small",
            description = "Create the cluster in the small mode: one broker with every feature, in 256 MiB of memory.")
    private boolean small;

    @Option(
            names = "--object-store",
            paramLabel = "URL",
            description =
                    "Store for the backups and tiered topics of a new cluster: file:/PATH or s3://BUCKET/PREFIX, which must exist (default: objects in the cluster's directory).")
    private @Nullable String objectStore;

    private record Member(int id, String endpoint, @Nullable Long pid, boolean started) {}

    private record Addresses(
            String bootstrap, String kafka, List<String> http, Path directory, boolean secure, List<Member> brokers) {}

    @Override
    public Integer call() throws IOException {
        if (brokers < 0 || brokers > ClusterLayout.MAX_BROKERS) {
            throw new CommandFailure(
                    ExitCode.USAGE, "--brokers must be 1 to " + ClusterLayout.MAX_BROKERS, "balsa up --brokers 3");
        }
        if (port < 0 || port > 65_000) {
            throw new CommandFailure(ExitCode.USAGE, "--port must be 1 to 65000", "balsa up --port 9092");
        }
        if (anyPort && port != 0) {
            throw new CommandFailure(ExitCode.USAGE, "--port and --any-port conflict", "only one of them");
        }
        if (objectStore != null) {
            configs.put(LocalStore.URL, objectStore);
        }
        checkStoreUrl();
        Path chosen = directory != null
                ? directory.toAbsolutePath().normalize()
                : Profile.stateDirectory(System.getenv()).resolve("cluster");
        if (!anyPort || LocalCluster.open(chosen).isPresent()) {
            return start(chosen, port);
        }
        // Clusters prefer different blocks, so that a stopped one usually finds its ports free again.
        try (PortBlock ports = PortBlock.reserve(chosen.hashCode())) {
            return start(chosen, ports.first());
        }
    }

    private void checkStoreUrl() {
        try {
            String url = BrokerKeys.OBJECT_STORE_URL.parse(configs.getOrDefault(LocalStore.URL, ""));
            if (url.startsWith("file:")
                    && !Files.isDirectory(Path.of(URI.create(url).getPath()))) {
                throw new CommandFailure(ExitCode.USAGE, url + " is not a directory", "create or mount it");
            }
        } catch (IllegalArgumentException e) {
            throw new CommandFailure(
                    ExitCode.USAGE, String.valueOf(e.getMessage()), "balsa up --object-store s3://bucket/prefix");
        }
    }

    private int start(Path chosen, int firstPort) throws IOException {
        Map<String, String> options = Units.expand(configs);
        LocalCluster cluster =
                LocalCluster.openOrCreate(chosen, new LocalCluster.Spec(brokers, firstPort, options, secure, small));
        ClusterLayout layout = cluster.layout();
        for (String option : cluster.ignoredOptions(options)) {
            terminal.progress("warning: --config " + option + " is ignored, because the brokers exist already; run"
                    + " balsa down, set it in " + chosen + "/broker-*/broker.properties, and run balsa up");
        }
        BrokerLauncher launcher = new BrokerLauncher(cluster, terminal);
        for (int id : cluster.members()) {
            if (cluster.running(id).isEmpty()) {
                launcher.start(id);
            }
        }
        Profile profile = Profile.load(System.getenv());
        profile.save(layout.bootstrap(), chosen, layout.clientOptions());
        selectLocalProfile();
        new ReadinessWaiter(cluster.members(), cluster, terminal, launcher).await(TIMEOUT);
        report(cluster, launcher);
        return ExitCode.OK;
    }

    /** The commands that follow must not reach a remote cluster that was selected earlier. */
    private void selectLocalProfile() throws IOException {
        Profiles profiles = new Profiles(System.getenv());
        String before = profiles.currentName();
        if (!before.equals(Profiles.LOCAL)) {
            profiles.use(Profiles.LOCAL);
            terminal.progress(profiles.overrideOf(Profiles.LOCAL)
                    .orElse("commands now use this cluster instead of profile " + before));
        }
    }

    private void report(LocalCluster cluster, BrokerLauncher launcher) throws IOException {
        ClusterLayout layout = cluster.layout();
        List<String> httpUrls = cluster.httpUrls();
        List<String> kafka = cluster.kafkaEndpoints();
        List<Member> members = new ArrayList<>();
        for (int id : cluster.members()) {
            Long pid = cluster.running(id).map(ProcessHandle::pid).orElse(null);
            members.add(new Member(id, layout.ports().endpoint(id), pid, launcher.hasStarted(id)));
        }
        String bootstrap = members.stream().map(Member::endpoint).collect(Collectors.joining(","));
        if (terminal.isJson()) {
            terminal.json(new Addresses(
                    bootstrap, String.join(",", kafka), httpUrls, layout.directory(), layout.secure(), members));
            return;
        }
        terminal.line((members.size() == 1 ? "1 broker is" : members.size() + " brokers are")
                + (launcher.isEmpty() ? " already running: " : " ready: ")
                + bootstrap);
        if (!httpUrls.isEmpty()) {
            terminal.line("Web console (also /metrics, /healthz, /readyz): " + String.join(" ", httpUrls));
        }
        if (!kafka.isEmpty()) {
            terminal.line("Kafka clients: " + String.join(",", kafka));
        }
        terminal.line("data and logs: " + layout.directory());
        String store = cluster.storeOptions().getOrDefault(LocalStore.URL, "");
        if (!store.isEmpty()) {
            terminal.line("backups and tiered topics: " + store);
        }
        if (layout.secure()) {
            terminal.line("CA and certificates (commands run as User:admin): "
                    + layout.security().directory());
        }
        terminal.line("");
        terminal.line("Try next:");
        String balsa = System.getProperty("balsa.called", "balsa");
        terminal.line(
                "  " + balsa + " topic create logs --partitions 6 --replication-factor " + Math.min(3, members.size()));
        terminal.line("  echo hello | " + balsa + " produce logs");
        terminal.line("  " + balsa + " consume logs --from earliest --until-end");
        if (!kafka.isEmpty() && !layout.secure()) {
            terminal.line("  kcat -b " + kafka.getFirst() + " -C -t logs -e");
        }
        terminal.line("  " + balsa + " cluster status");
        terminal.line("  " + balsa + " down");
    }
}
