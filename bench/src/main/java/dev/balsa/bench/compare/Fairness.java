package dev.balsa.bench.compare;

import dev.balsa.bench.cluster.BalsaCluster;
import dev.balsa.bench.cluster.Client;
import dev.balsa.bench.cluster.Cluster;
import dev.balsa.bench.cluster.ClusterScenario;
import dev.balsa.bench.fairness.HeldCall;
import dev.balsa.bench.fairness.Hoarder;
import dev.balsa.bench.runner.Report;
import dev.balsa.bench.runner.Runner;
import dev.balsa.bench.runner.Scenario;
import dev.balsa.bench.runner.Trial;
import dev.balsa.client.admin.AclBinding;
import dev.balsa.common.tls.Pem;
import dev.balsa.common.tls.Trust;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Alternates between a client that is alone and one beside a {@link Hoarder} on every broker. */
@Command(
        name = "fairness",
        description = {
            "The latency of one principal alone, and beside a tenant that holds all the calls and connections it can.",
            "A trial is a new cluster with TLS and ACLs. The principal connects after the tenant has filled it."
        })
public final class Fairness extends Scenario {
    private static final String ALONE = "Alone";
    private static final String TENANT = "tenant";
    private static final Load LOAD = Load.END_TO_END;

    @Option(names = "--max-connections", paramLabel = "N", description = "The option max.connections of the brokers.")
    private int maxConnections = 4_000;

    @Option(
            names = "--retry-interval",
            paramLabel = "MS",
            description = "How often the tenant asks each full broker for another connection and ten more calls.")
    private int retryMs = 200;

    @Option(
            names = "--warm-up",
            paramLabel = "SECONDS",
            description = "Of the measured client. The brokers first get twice as much.")
    private double warmUpSeconds = 20;

    @Option(names = "--seconds", paramLabel = "SECONDS", description = "The length of each measurement.")
    private double seconds = 30;

    public Fairness() {
        super(4);
    }

    @Override
    protected void run(Runner runner) throws IOException {
        runner.alternate("", List.of(ALONE, "Beside the tenant"), this::measure);
    }

    private void measure(Trial trial) throws Exception {
        List<String> configs = List.of(BalsaCluster.PREALLOCATED_JOURNAL, "max.connections=" + maxConnections);
        List<Hoarder> hoarders = new ArrayList<>();
        try (BalsaCluster cluster =
                new BalsaCluster(trial.directory(), ClusterScenario.BALSA, Cluster.BROKERS, configs)) {
            cluster.startSecure();
            Hoarder.Settings tenant = createTenant(cluster);
            cluster.createTopic(LOAD.name(), LOAD.partitions, Map.of());
            runClient(trial, cluster, warmUpSeconds, warmUpSeconds);
            for (int broker = 1; broker <= Cluster.BROKERS && !trial.subject().equals(ALONE); broker++) {
                hoarders.add(Hoarder.start(cluster.processes().endpoint(broker), tenant));
            }
            hoarders.forEach(Hoarder::awaitFull);
            for (Report.Sample sample : runClient(trial, cluster, warmUpSeconds, seconds)) {
                if (sample.metric().matches("(Ack|End to end), p(50|99) ms|Records/s")) {
                    trial.add(sample.metric(), sample.value());
                }
            }
            if (!hoarders.isEmpty()) {
                trial.add(
                        "Connections of the tenant",
                        hoarders.stream().mapToInt(Hoarder::connections).sum());
                trial.add(
                        "Calls of the tenant",
                        hoarders.stream().mapToInt(Hoarder::calls).sum());
            }
        } finally {
            hoarders.forEach(Hoarder::close);
        }
    }

    /** The client has a JVM of its own, so that the tenant's garbage collections do not count as its latency. */
    private static List<Report.Sample> runClient(Trial trial, BalsaCluster cluster, double warmUp, double measured)
            throws Exception {
        return trial.fork(
                ClientRun.JVM_OPTIONS, ClientRun.arguments(cluster, Client.BALSA, LOAD, LOAD.name(), warmUp, measured));
    }

    private Hoarder.Settings createTenant(BalsaCluster cluster) throws IOException, GeneralSecurityException {
        String password = UUID.randomUUID().toString();
        var acl = AclBinding.allow("User:" + TENANT, AclBinding.Operation.ALL, AclBinding.ResourceType.TOPIC, TENANT);
        cluster.admin().security().setUser(TENANT, password);
        cluster.admin().security().createAcls(List.of(acl));
        cluster.createTopic(TENANT, Cluster.BROKERS, Map.of());
        cluster.fill(TENANT, Cluster.BROKERS, /* records= */ 300, /* recordBytes= */ 1 << 10);
        var authority = Pem.read(cluster.processes().directory().resolve("security/ca.pem"));
        SSLContext tls = SSLContext.getInstance("TLS");
        tls.init(null, new TrustManager[] {Trust.of(authority.certificates())}, null);
        return new Hoarder.Settings(
                tls, HeldCall.basicLogin(TENANT, password), TENANT, Cluster.BROKERS, Duration.ofMillis(retryMs));
    }
}
