package dev.balsa.junit;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A test cluster: its addresses, its faults, and its verdict on an application. {@link BalsaTest} injects one, and
 * {@link #start()} starts one without JUnit.
 *
 * <p>The cluster runs in its own process, from the distribution that the system property {@code balsa.home} or the
 * environment variable {@code BALSA_HOME} names, or else from the artifact {@code balsa-distribution}, or else from
 * {@code balsa} on the {@code PATH}. If {@code BALSA_CONTROL} is the address of a running test cluster, that one is
 * used instead, whatever its options are.
 *
 * <p>Methods block until they have taken effect, and throw {@link TestClusterException} if they cannot. Thread-safe.
 */
public final class Balsa implements AutoCloseable {
    private static final Duration START_TIMEOUT = Duration.ofMinutes(3);
    /** Ends the repetition of a verdict for an application that never stops processing. */
    private static final int MAX_VERDICTS = 3;

    private record Evaluation(Json request, Verdict verdict) {}

    private final Control control;
    private final @Nullable ClusterProcess process;
    private final Path reportDirectory;
    private final String kafka;
    private final String grpc;
    private final Queue<Service> services = new ConcurrentLinkedQueue<>();
    private final AtomicInteger lastRule = new AtomicInteger();
    /** A failed check has covered the rules up to this id. */
    private volatile int lastReportedRule;

    private volatile String test = "timeline";

    private Balsa(Control control, @Nullable ClusterProcess process, Path reportDirectory) {
        this.control = control;
        this.process = process;
        this.reportDirectory = reportDirectory;
        Json cluster = control.get("/cluster", Json.EMPTY);
        kafka = cluster.text("kafka");
        grpc = cluster.text("grpc");
    }

    /** Starts a cluster of three brokers. The caller closes it. */
    public static Balsa start() {
        return start(ClusterOptions.DEFAULT);
    }

    /** Starts a cluster. The caller closes it. */
    public static Balsa start(ClusterOptions options) {
        return start(options, Settings.ofThisProcess());
    }

    static Balsa start(ClusterOptions options, Settings settings) {
        if (settings.control().isPresent()) {
            return new Balsa(new Control(settings.control().get()), null, settings.reportDirectory());
        }
        ClusterProcess process = ClusterProcess.start(settings.command(), options);
        try {
            return new Balsa(new Control(process.awaitControl(START_TIMEOUT)), process, settings.reportDirectory());
        } catch (RuntimeException e) {
            process.close();
            throw e;
        }
    }

    /** Returns {@code bootstrap.servers} for Kafka clients. */
    public String kafka() {
        return kafka;
    }

    /** Returns {@code bootstrap.servers} for Balsa's gRPC clients. */
    public String grpc() {
        return grpc;
    }

    /** Returns the URL of the control API. */
    public String control() {
        return control.url();
    }

    /** Returns the id of the broker that has a role now. */
    public int brokerId(Target target) {
        Json fields = target.fields();
        return (fields.fields().containsKey("broker") ? fields : control.get("/broker", fields)).integer("broker");
    }

    /**
     * Returns a program under test, which has not started yet. It gets the environment of {@code balsa test}.
     *
     * @param command the program and its arguments, in which {@code {kafka}} and {@code {grpc}} stand for the addresses
     */
    public Service service(String... command) {
        return addService(String.join(" ", command), List.of(command));
    }

    /** Returns a {@linkplain #service(String...) service} that runs a class in a new JVM, on this JVM's class path. */
    public Service service(Class<?> main) {
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        return addService(main.getName(), List.of(java, "-cp", System.getProperty("java.class.path"), main.getName()));
    }

    /** Creates a topic with one partition. Clients also create topics by using them. */
    public void createTopic(String name) {
        createTopic(name, 1);
    }

    /** Creates a topic with up to three replicas. */
    public void createTopic(String name, int partitions) {
        createTopic(name, partitions, Map.of());
    }

    /** Creates a topic with up to three replicas and with options, such as {@code cleanup.policy}. */
    public void createTopic(String name, int partitions, Map<String, String> configs) {
        control.post("/topics", topic(name, partitions, configs));
    }

    /** Creates a topic with the given number of replicas. */
    public void createTopic(String name, int partitions, int replicationFactor, Map<String, String> configs) {
        control.post("/topics", topic(name, partitions, configs).with("replication_factor", replicationFactor));
    }

    /** Writes records without keys, and creates the topic if necessary. No rule hits this write. */
    public void produce(String topic, String... values) {
        control.post("/records", Json.of("topic", topic).with("records", List.of(values)));
    }

    /** Writes records, and creates the topic if necessary. No rule hits this write. */
    public void produce(String topic, List<NewRecord> records) {
        List<Json> encoded = records.stream()
                .map(each -> Json.of("key", each.key())
                        .with("value", each.value())
                        .with("partition", each.partition())
                        .with("headers", each.headers()))
                .toList();
        control.post("/records", Json.of("topic", topic).with("records", encoded));
    }

    /** Returns the committed records of a topic. */
    public List<StoredRecord> records(String topic) {
        return control.get("/records", Json.of("topic", topic)).list("records", Json.class).stream()
                .map(each -> new StoredRecord(
                        each.integer("partition"),
                        each.number("offset"),
                        each.textOrNull("key"),
                        each.textOrNull("value"),
                        each.texts("headers")))
                .toList();
    }

    /** Waits up to 60 seconds until a group has committed all records of the topics, by default of its own topics. */
    public void drain(String group, String... topics) {
        drain(drainOf(group, topics));
    }

    /** Waits until a group has committed all records of the topics, by default of its own topics. */
    public void drain(String group, Duration timeout, String... topics) {
        drain(drainOf(group, topics).with(Control.TIMEOUT_FIELD, timeout.toMillis()));
    }

    /** Closes the connection before a request takes effect. A gRPC call fails with {@code UNAVAILABLE} instead. */
    public Rule loseRequest(Requests requests) {
        return addRule("lose_request", requests.fields());
    }

    /** Closes the connection after a request has taken effect. A gRPC call fails with {@code UNAVAILABLE} instead. */
    public Rule loseResponse(Requests requests) {
        return addRule("lose_response", requests.fields());
    }

    /** Fails a request with a Kafka error or a Balsa reason, such as {@code NOT_ENOUGH_REPLICAS}. */
    public Rule error(Requests requests, String error) {
        return addRule("error", requests.fields().with("error", error));
    }

    /** Delays a response, or with {@code applied(false)} the request. */
    public Rule delay(Requests requests, Duration delay) {
        return addRule("delay", requests.fields().with("ms", delay.toMillis()));
    }

    /**
     * Holds a request, or with {@code applied(true)} its response, until the rule is released or closed. A test can
     * {@link Rule#await() wait} for the hit, and crash its application at that point.
     */
    public Rule hold(Requests requests) {
        return addRule("hold", requests.fields());
    }

    /** Kills the broker that receives a request. */
    public Rule killBroker(Requests requests) {
        return addRule("kill_broker", requests.fields());
    }

    /**
     * Replaces the leader that appends the topic's next write before it can replicate it. The leader acknowledges the
     * write only with {@code acks=1}. The topic needs three replicas.
     */
    public Rule loseUnreplicated(String topic) {
        return injectRule("lose_unreplicated", Json.of("topic", topic));
    }

    /** Applies {@link #loseUnreplicated(String)} to the first write of an action, and waits for the new leader. */
    public <E extends Exception> void loseUnreplicated(String topic, Action<E> action) throws E {
        loseUnreplicated(topic).during(action);
    }

    /** Applies {@link #loseUnreplicated(String)} to selected produce requests. */
    public Rule loseUnreplicated(Requests requests) {
        return addRule("lose_unreplicated", requests.fields());
    }

    /** Fails every write and read of an existing topic as if it had no leader, until the rule is closed. */
    public Rule unavailable(String topic) {
        return injectRule("unavailable", Json.of("topic", topic));
    }

    /** Makes an existing topic unavailable for a time, and returns at once. */
    public Rule unavailable(String topic, Duration duration) {
        return injectRule("unavailable", Json.of("topic", topic).with("ms", duration.toMillis()));
    }

    /** Ends a broker abruptly, and returns its id. It stays down. */
    public int kill(Target target) {
        return inject("kill", target.fields()).integer("broker");
    }

    /** Ends a broker gracefully, and returns its id. It stays down. */
    public int stop(Target target) {
        return inject("stop", target.fields()).integer("broker");
    }

    /** Freezes a broker, and returns its id. Its connections stay open. */
    public int pause(Target target) {
        return inject("pause", target.fields()).integer("broker");
    }

    /** Kills a broker, starts it again, and returns its id. */
    public int restart(Target target) {
        return inject("restart", target.fields()).integer("broker");
    }

    /** Starts a broker after {@link #kill} or {@link #stop}. */
    public void start(int broker) {
        inject("start", Json.of("broker", broker));
    }

    /** Lets a broker continue after {@link #pause}. */
    public void resume(int broker) {
        inject("resume", Json.of("broker", broker));
    }

    /** Stops and starts each broker in turn. */
    public void rollingRestart() {
        inject("rolling_restart", Json.EMPTY);
    }

    /** Transfers the leadership of a partition to its next replica, and returns that broker's id. */
    public int moveLeader(String topic, int partition) {
        return inject("move_leader", Target.leader(topic, partition).fields()).integer("broker");
    }

    /** Transfers the leadership of a partition to the given broker. */
    public void moveLeader(String topic, int partition, int toBroker) {
        inject("move_leader", Target.leader(topic, partition).fields().with("to", toBroker));
    }

    /** Moves a group to another coordinator, and returns that broker's id. */
    public int moveCoordinator(String group) {
        return inject("move_coordinator", Json.of("group", group)).integer("broker");
    }

    /** Makes the given broker the coordinator of a group. */
    public void moveCoordinator(String group, int toBroker) {
        inject("move_coordinator", Json.of("group", group).with("to", toBroker));
    }

    /**
     * Makes every member of a group revoke its partitions, and waits until they are assigned again. The members must
     * poll meanwhile, on other threads.
     */
    public void rebalance(String group) {
        rebalance(group, true);
    }

    /** Starts a rebalance. A test that polls on its own thread must not wait for it. */
    public void rebalance(String group, boolean wait) {
        inject("rebalance", Json.of("group", group).with("wait", wait));
    }

    /**
     * Removes all members of a group without their knowledge, and returns their member ids. After a consumer has
     * crashed, this spares the wait for its session timeout.
     */
    public List<String> expireSession(String group) {
        return inject("expire_session", Json.of("group", group)).list("members", String.class);
    }

    /** Removes the members that have this member id, client id or instance id, and returns their member ids. */
    public List<String> expireSession(String group, String member) {
        return inject("expire_session", Json.of("group", group).with("member", member))
                .list("members", String.class);
    }

    /** Aborts an open transaction, as its timeout would. */
    public void abortTransaction(String transactionalId) {
        inject("abort_transaction", Json.of("transactional_id", transactionalId));
    }

    /** Ends all rules and faults, starts the brokers that are down, and waits for full replication. */
    public void heal() {
        control.post("/heal", Json.EMPTY);
    }

    /** Heals the cluster, aborts open transactions, and deletes all groups, topics, rules and evidence. */
    public void reset() {
        control.post("/reset", Json.EMPTY);
    }

    /** Returns the verdict on everything since the last reset. It needs a majority of the brokers. */
    public Verdict verdict() {
        return verdict(Expectations.expectations());
    }

    /** Returns the verdict, given what the test knows about its application. */
    public Verdict verdict(Expectations expectations) {
        return evaluate(expectations).verdict();
    }

    /**
     * Fails if a record was lost, duplicated or abandoned since the last reset, or if a rule never hit.
     *
     * @throws AssertionError as for {@link #check(Expectations)}
     */
    public void check() {
        check(Expectations.expectations());
    }

    /**
     * Fails unless the {@link #verdict(Expectations) verdict} passes.
     *
     * @throws AssertionError with the findings and the path of an HTML timeline. That file is in {@code
     *     target/balsa-reports}, in {@code build/balsa-reports} under Gradle, or in the directory that the system
     *     property {@code balsa.reports} or the environment variable {@code BALSA_REPORTS} names.
     */
    public void check(Expectations expectations) {
        Evaluation evaluation = evaluate(expectations);
        Verdict verdict = evaluation.verdict();
        if (verdict.passed()) {
            return;
        }
        lastReportedRule = lastRule.get();
        String report = verdict.report().stripTrailing();
        // The verdict has waited already.
        Json fields = evaluation.request().with(Control.STALL_TIMEOUT_FIELD, 0);
        Path timeline;
        try {
            timeline = Reports.write(reportDirectory, test, control.send("POST", "/timeline", fields));
        } catch (IOException | TestClusterException e) {
            throw new AssertionError(report + "\nThe timeline was not written: " + e + summary(), e);
        }
        throw new AssertionError(report + "\nTimeline: " + timeline.toUri() + summary());
    }

    /** Kills the services. Ends the cluster and deletes its files, unless {@code BALSA_CONTROL} named it. */
    @Override
    public void close() {
        closeServices();
        if (process != null) {
            process.close();
        }
    }

    boolean hasEnded() {
        return process != null && !process.isAlive();
    }

    void beginTest(String name) {
        test = name;
        reset();
    }

    void failIfServiceExited() {
        services.forEach(Service::failIfExited);
    }

    void closeServices() {
        for (Service service = services.poll(); service != null; service = services.poll()) {
            service.close();
        }
    }

    void failIfRuleNeverHit() {
        Json rules = control.get("/rules", Json.EMPTY);
        List<String> messages = rules.list("never_hit", String.class);
        boolean isUnreported = rules.list("rules", Json.class).stream()
                .anyMatch(rule -> rule.integer("hits") == 0 && rule.integer("id") > lastReportedRule);
        if (isUnreported && !messages.isEmpty()) {
            throw new AssertionError("The test has not exercised its faults:\n" + String.join("\n", messages));
        }
    }

    private Service addService(String name, List<String> command) {
        Service service = new Service(control, kafka, grpc, name, command);
        services.add(service);
        return service;
    }

    private String summary() {
        return services.stream().map(Service::summary).collect(Collectors.joining());
    }

    private void drain(Json fields) {
        try {
            control.post("/drain", fields);
        } catch (TestClusterException e) {
            throw new TestClusterException(e.code(), e.getMessage() + summary(), e.getCause());
        }
    }

    private Evaluation evaluate(Expectations expectations) {
        Json request = expectations.fields();
        Json response = control.post("/verdict", request);
        for (int count = 1; count < MAX_VERDICTS; count++) {
            // A verdict is out of date if the application has processed more meanwhile.
            Json latest = expectations.fields();
            if (latest.fields().equals(request.fields())) {
                break;
            }
            request = latest;
            response = control.post("/verdict", request);
        }
        return new Evaluation(request, Verdict.of(response));
    }

    private Json inject(String fault, Json fields) {
        return control.post("/faults", fields.with("do", fault));
    }

    private Rule addRule(String fault, Json fields) {
        Json request = fields.with("do", fault);
        return toRule(control.post("/rules", request), request);
    }

    private Rule injectRule(String fault, Json fields) {
        return toRule(inject(fault, fields), fields);
    }

    private Rule toRule(Json status, Json fields) {
        lastRule.accumulateAndGet(status.integer("id"), Math::max);
        return new Rule(control, status, fields);
    }

    private static Json topic(String name, int partitions, Map<String, String> configs) {
        return Json.of("name", name).with("partitions", partitions).with("configs", configs);
    }

    private static Json drainOf(String group, String... topics) {
        return Json.of("group", group).with("topics", topics.length == 0 ? null : List.of(topics));
    }
}
