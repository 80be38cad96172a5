package dev.balsa.testkit.control;

import dev.balsa.broker.config.ConfigException;
import dev.balsa.proto.v1.PartitionMetadata;
import dev.balsa.proto.v1.TransactionState;
import dev.balsa.testkit.cluster.BrokerRpc;
import dev.balsa.testkit.cluster.Brokers;
import dev.balsa.testkit.cluster.ClusterOptions;
import dev.balsa.testkit.cluster.Groups;
import dev.balsa.testkit.cluster.Janitor;
import dev.balsa.testkit.cluster.Polling;
import dev.balsa.testkit.cluster.Topics;
import dev.balsa.testkit.cluster.Topology;
import dev.balsa.testkit.fault.BrokerFaults;
import dev.balsa.testkit.fault.Intents;
import dev.balsa.testkit.fault.RuleInterceptor;
import dev.balsa.testkit.fault.Rules;
import dev.balsa.testkit.json.Arguments;
import dev.balsa.testkit.json.ControlException;
import dev.balsa.testkit.verdict.Checkers;
import dev.balsa.testkit.verdict.Evidence;
import dev.balsa.testkit.verdict.Expectations;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** One test cluster with its faults and evidence: the composition root, and the operations that span its parts. */
public final class TestKit implements AutoCloseable {
    private static final int API_VERSION = 1;
    private static final int MAX_READ_RECORDS = 100_000;
    private static final long MAX_READ_BYTES = 64 << 20;

    /** The addresses that a test needs. Lists of brokers have the form of {@code bootstrap.servers}. */
    public record Addresses(String kafka, String grpc, String control) {}

    record Description(
            int version, String kafka, String grpc, String control, String log, List<Brokers.Status> brokers) {}

    record StoredRecord(
            int partition,
            long offset,
            @Nullable String key,
            @Nullable String value,
            Map<String, String> headers) {}

    private final ClusterOptions options;
    private final Janitor janitor;
    private final Evidence evidence = new Evidence();
    private final Rules rules = new Rules();
    private final ExecutorService thread = Executors.newSingleThreadExecutor(
            Thread.ofPlatform().name("balsa-rules").daemon().factory());
    private final Brokers brokers;
    private final BrokerRpc rpc;
    private final Topology topology;
    private final Topics topics;
    private final Groups groups;
    private final BrokerFaults faults;
    private final Intents intents;
    private final Checkers checkers;

    /**
     * Prepares the cluster. {@link #start} starts it.
     *
     * @param janitor is closed by the caller, after this
     */
    public TestKit(ClusterOptions options, Janitor janitor) throws IOException, ConfigException {
        this.options = options;
        this.janitor = janitor;
        var shared = new RuleInterceptor.Shared(rules, evidence, this::faults, thread);
        AtomicLong runs = new AtomicLong();
        brokers = new Brokers(options, janitor, id -> new RuleInterceptor(shared, id, runs.incrementAndGet()));
        rpc = new BrokerRpc(brokers);
        topology = new Topology(brokers, rpc);
        topics = new Topics(rpc, topology);
        groups = new Groups(rpc, topology, topics);
        faults = new BrokerFaults(brokers, rpc, topology, evidence);
        intents = new Intents(new Intents.Cluster(brokers, rpc, topology, groups), faults, rules, evidence);
        checkers = new Checkers(evidence, topics, groups);
    }

    /** Returns once the cluster can create topics on all of its brokers. */
    public void start() {
        Polling.onAll(brokers.ids(), brokers::start);
        topology.awaitRegistered();
        evidence.clear();
    }

    public Addresses addresses() {
        return new Addresses(
                brokers.ids().stream().map(brokers::kafka).collect(Collectors.joining(",")),
                brokers.ids().stream().map(brokers::grpc).collect(Collectors.joining(",")),
                "http://" + Brokers.address(options.advertisedHost(), brokers.controlPort()));
    }

    InetSocketAddress controlAddress() {
        return new InetSocketAddress(options.host(), brokers.controlPort());
    }

    Description describe() {
        Addresses addresses = addresses();
        return new Description(
                API_VERSION,
                addresses.kafka(),
                addresses.grpc(),
                addresses.control(),
                log().toString(),
                brokers.ids().stream().map(brokers::status).toList());
    }

    public Path log() {
        return brokers.log();
    }

    public Janitor janitor() {
        return janitor;
    }

    public Rules rules() {
        return rules;
    }

    public Intents intents() {
        return intents;
    }

    public Topics topics() {
        return topics;
    }

    public Groups groups() {
        return groups;
    }

    public Evidence evidence() {
        return evidence;
    }

    public Checkers checkers() {
        return checkers;
    }

    private BrokerFaults faults() {
        return faults;
    }

    /** Ends all rules and faults, and keeps the data and the evidence. */
    public void heal() {
        try {
            Polling.onAll(rules.all(), rule -> rules.remove(rule, false));
        } finally {
            faults.healAll();
        }
    }

    /** Heals the cluster, aborts open transactions, and deletes all groups, topics, rules and evidence. */
    public void reset() {
        rules.clear();
        faults.healAll();
        Polling.<Runnable>onAll(
                List.of(
                        () -> {
                            // A group cannot be deleted while a transaction has offsets for it.
                            Polling.onAll(
                                    groups.transactionalIds(List.of(TransactionState.TRANSACTION_STATE_ONGOING)),
                                    groups::abort);
                            Polling.onAll(groups.names(), groups::delete);
                            groups.clearOptions();
                        },
                        () -> Polling.onAll(topics.names(), topics::delete)),
                Runnable::run);
        rules.clear();
        evidence.clear();
    }

    public Checkers.Result check(Expectations expectations) {
        return checkers.check(expectations, rules.audit());
    }

    /** As {@link Groups#drain}. A timeout also names the last error that a client has got. */
    void drain(String group, List<String> named, Duration timeout) {
        try {
            groups.drain(group, named, timeout);
        } catch (ControlException e) {
            throw evidence.activity()
                    .unrecoveredError()
                    .filter(_ -> e.code() == ControlException.Code.TIMEOUT)
                    .map(error -> new ControlException(
                            e.code(),
                            e.getMessage() + ". But " + error.text() + ", and no such request has succeeded since"))
                    .orElse(e);
        }
    }

    /** Returns the committed records of a topic, with keys and values decoded as UTF-8. */
    List<StoredRecord> read(String topic) {
        List<StoredRecord> records = new ArrayList<>();
        AtomicLong bytes = new AtomicLong();
        for (PartitionMetadata each : topology.topic(topic).getPartitionsList()) {
            int partition = each.getPartition();
            topics.read(
                    topic,
                    partition,
                    topics.start(topic, partition),
                    topics.end(topic, partition, true),
                    true,
                    (record, _) -> {
                        Map<String, String> headers = new LinkedHashMap<>();
                        record.headers()
                                .forEach(header -> headers.put(
                                        header.key(), Objects.requireNonNullElse(text(header.value(), bytes), "")));
                        records.add(new StoredRecord(
                                partition,
                                record.offset(),
                                text(record.key(), bytes),
                                text(record.value(), bytes),
                                headers));
                        if (records.size() > MAX_READ_RECORDS || bytes.get() > MAX_READ_BYTES) {
                            throw ControlException.conflict("topic " + Arguments.quoted(topic) + " has more than "
                                    + MAX_READ_RECORDS + " records or " + (MAX_READ_BYTES >> 20)
                                    + " MiB; read it with a consumer");
                        }
                        return true;
                    });
        }
        return records;
    }

    private static @Nullable String text(@Nullable ByteBuffer bytes, AtomicLong total) {
        if (bytes == null) {
            return null;
        }
        total.addAndGet(bytes.remaining());
        return StandardCharsets.UTF_8.decode(bytes.duplicate()).toString();
    }

    @Override
    public void close() {
        brokers.close();
        rpc.close();
        thread.shutdown();
    }
}
