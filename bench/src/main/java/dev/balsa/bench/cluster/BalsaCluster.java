package dev.balsa.bench.cluster;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.balsa.bench.runner.Await;
import dev.balsa.chaos.cluster.ClusterHealth;
import dev.balsa.chaos.cluster.ProcessCluster;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.NewTopic;
import dev.balsa.client.admin.PartitionDescription;
import dev.balsa.proto.v1.ReplicaStatus;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.Proxy;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** The brokers of a Balsa distribution, as its {@code balsa up} starts them. */
public final class BalsaCluster implements LogCluster {
    /** The option that makes a local cluster write its journal as a production cluster does. */
    public static final String PREALLOCATED_JOURNAL = "journal.preallocate=true";

    /** From a broker's client port, as {@code balsa up} assigns them. */
    private static final int HTTP_PORT_OFFSET = 200;

    private final ProcessCluster processes;
    private @Nullable Certificates certificates;
    private @Nullable BalsaAdmin admin;

    /**
     * @param subject {@value ClusterScenario#BALSA} or the directory of a distribution
     * @param configs broker options, each as {@code key=value}
     */
    public BalsaCluster(Path directory, String subject, int brokers, List<String> configs) throws IOException {
        this.processes = ProcessCluster.in(directory, brokers, configs)
                .from(distribution(subject))
                .commandTimeout(Await.TIMEOUT);
    }

    /** Returns the directory of a subject's distribution. */
    public static Path distribution(String subject) {
        return Path.of(subject.equals(ClusterScenario.BALSA) ? System.getProperty("balsa.distribution", "") : subject)
                .toAbsolutePath();
    }

    /** Starts a new cluster with mutual TLS and authorization, and returns its certificates. */
    public Certificates startSecure() throws IOException {
        processes.secure().up();
        certificates = Certificates.of(processes.directory().resolve("security"));
        return certificates;
    }

    /** Also starts the stopped brokers of a running cluster. */
    @Override
    public void start() throws IOException {
        processes.up();
    }

    public ProcessCluster processes() {
        return processes;
    }

    /** Returns a client that the cluster closes. */
    public BalsaAdmin admin() {
        if (admin == null) {
            admin = new BalsaAdmin(clientOptions(Client.BALSA));
        }
        return admin;
    }

    /** Runs the distribution's own {@code balsa perf} with these space-separated arguments, and returns its result. */
    public JsonObject perf(String arguments) throws IOException {
        String[] command = ("perf " + arguments + " --json --quiet").split(" ", -1);
        return JsonParser.parseString(processes.balsa(command).expectSuccess().output())
                .getAsJsonObject();
    }

    /** Writes incompressible records round-robin, and waits until all are acknowledged. */
    public void fill(String topic, int partitions, int records, int recordBytes) {
        SplittableRandom random = new SplittableRandom(1);
        List<CompletableFuture<Void>> writes = new ArrayList<>();
        try (Client.Producer producer = producer()) {
            for (int i = 0; i < records; i++) {
                byte[] value = new byte[recordBytes];
                random.nextBytes(value);
                writes.add(producer.send(topic, i % partitions, value));
            }
            writes.forEach(CompletableFuture::join);
        }
    }

    @Override
    public Client client() {
        return Client.BALSA;
    }

    @Override
    public Map<String, String> clientOptions(Client client) {
        String bootstrap = client == Client.KAFKA ? processes.kafkaBootstrap() : processes.bootstrap();
        return Certificates.clientOptions(bootstrap, certificates);
    }

    @Override
    public List<Long> pids() throws IOException {
        List<Long> pids = new ArrayList<>();
        for (int broker = 1; broker <= processes.brokers(); broker++) {
            pids.add(process(broker).pid());
        }
        return pids;
    }

    @Override
    public void createTopic(String name, int partitions, Map<String, String> options) {
        if (leaders(admin().createTopic(new NewTopic(name, partitions, processes.brokers(), options)))
                .contains(-1)) {
            Await.untilRemote("the leaders of " + name, () -> !leaders(name).contains(-1));
        }
    }

    @Override
    public void deleteTopic(String name) {
        admin().deleteTopic(name);
    }

    @Override
    public List<Integer> leaders(String topic) {
        return leaders(admin().describeTopic(topic));
    }

    private static List<Integer> leaders(dev.balsa.client.admin.TopicDescription topic) {
        return topic.partitions().stream().map(PartitionDescription::leader).toList();
    }

    @Override
    public int controller() {
        return admin().describeCluster().controller();
    }

    @Override
    public Elections elections(IntPredicate isCounted) {
        Map<Boolean, Long> byWon = IntStream.rangeClosed(1, processes.brokers())
                .filter(isCounted)
                .mapToObj(this::metrics)
                .flatMap(String::lines)
                .filter(line -> line.startsWith("balsa_raft_elections_total"))
                .collect(Collectors.toMap(
                        line -> line.contains("\"won\""),
                        line -> (long) Double.parseDouble(line.substring(line.lastIndexOf(' '))),
                        Long::sum));
        return new Elections(
                Objects.requireNonNull(byWon.get(true), "the brokers have no metric of elections"),
                byWon.getOrDefault(false, 0L));
    }

    /** Adds up, over all brokers, the series whose name and labels start with this text. 0 if there is none. */
    public double sumOf(String series) {
        return IntStream.rangeClosed(1, processes.brokers())
                .mapToObj(this::metrics)
                .flatMap(String::lines)
                .filter(line -> line.startsWith(series))
                .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
                .sum();
    }

    /** Returns a broker's metrics in Prometheus's text format. */
    public String metrics(int broker) {
        int port = URI.create("tcp://" + processes.endpoint(broker)).getPort() + HTTP_PORT_OFFSET;
        try (InputStream body = URI.create("http://127.0.0.1:" + port + "/metrics")
                .toURL()
                .openConnection(Proxy.NO_PROXY)
                .getInputStream()) {
            return new String(body.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void describe() {
        admin().describeCluster();
    }

    @Override
    public ProcessHandle process(int broker) throws IOException {
        return processes.process(broker);
    }

    @Override
    public void restart(int broker) throws IOException {
        processes.start(broker);
    }

    /** Queries the broker itself, since the controller considers it alive until its session expires. */
    @Override
    public void awaitRecovery(int broker, String topic) throws IOException {
        Map<Integer, Long> committed = committedWithout(broker, topic);
        try (BrokerProbe probe = new BrokerProbe(processes.endpoint(broker))) {
            probe.awaitInSync(topic, committed);
        }
        awaitHealthy();
    }

    /** Returns the highest commit index of each partition on the other brokers. */
    public Map<Integer, Long> committedWithout(int broker, String topic) {
        return replicasWithout(broker, topic).stream()
                .collect(Collectors.toMap(
                        replica -> replica.getTarget().getPartition(), ReplicaStatus::getCommitIndex, Math::max));
    }

    /** Returns the topic's replicas as the other brokers report them. */
    public List<ReplicaStatus> replicasWithout(int broker, String topic) {
        List<ReplicaStatus> replicas = new ArrayList<>();
        for (int other = 1; other <= processes.brokers(); other++) {
            if (other != broker) {
                try (BrokerProbe probe = new BrokerProbe(processes.endpoint(other))) {
                    replicas.addAll(probe.replicas(topic));
                }
            }
        }
        return replicas;
    }

    public void awaitHealthy() throws IOException {
        ClusterHealth.await(admin(), Await.TIMEOUT, ClusterHealth.isComplete(processes.brokers()));
    }

    @Override
    public void close() throws IOException {
        if (admin != null) {
            admin.close();
        }
        processes.close();
    }
}
