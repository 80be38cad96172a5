package dev.balsa.system.operations;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import com.google.gson.Strictness;
import dev.balsa.chaos.cluster.CommandResult;
import dev.balsa.chaos.cluster.ProcessCluster;
import dev.balsa.chaos.command.ChaosMain;
import dev.balsa.cli.ExitCode;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import picocli.CommandLine;

/** Runs the whole command tree with {@code -o json}, from the creation of a local cluster to its purge. */
@Tag("full")
@Timeout(600)
class CommandLineTest {
    /** These run for a long time, so only their option is checked. */
    private static final Set<String> LONG_RUNNING =
            Set.of("server start", "server speed-up", "server rehearse", "chaos run", "verify", "test-cluster");

    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final Gson STRICT =
            new GsonBuilder().setStrictness(Strictness.STRICT).create();
    private static final String RECORDS = """
    {"topic":"a","partition":1,"offset":0,"timestamp":7,"key_base64":"/wA=","value_base64":"wyg=","headers":[]}
    {"topic":"a","partition":1,"offset":1,"timestamp":0,"key":"","value":null,"headers":[{"key":"b","value_base64":"gA=="}]}
    {"topic":"a","partition":1,"offset":2,"timestamp":9,"key":null,"value":"é\\n","headers":[{"key":"h","value":null},{"key":"h","value":"2"}]}
    """;

    private final Path home = Path.of("target/clusters/command-line");
    private final CommandLine tree = ChaosMain.commandLine();
    private final Set<String> untested = new TreeSet<>();
    private ProcessCluster cluster;
    private String bootstrap;

    @Test
    void everyCommandPrintsOnlyJson() throws Exception {
        collect(tree);
        try (ProcessCluster created = ProcessCluster.in(home.toAbsolutePath(), 3, List.of())) {
            cluster = created;
            process("profile save remote -b 127.0.0.1:1");
            process("profile use remote");
            bootstrap = field(
                    process(
                            "up --any-port --config journal.file.bytes=4MiB --config fault.injection.enable=true --config "
                                    + ProcessCluster.NO_LEADER_BALANCING),
                    "bootstrap");
            profiles();
            backupSchedule();
            records();
            positions();
            groupsAndTransactions();
            queues();
            backups();
            mirror();
            administration();
            oneBroker();
            membership();
            offline();
            purge();
            cluster.delete();
        }
        assertEquals(LONG_RUNNING, untested, "run each new command in this test");
    }

    private void collect(CommandLine command) {
        command.getSubcommands().values().forEach(this::collect);
        if (command.getSubcommands().isEmpty() && !command.getCommandSpec().helpCommand()) {
            String name = command.getCommandSpec().qualifiedName().substring("balsa ".length());
            assertNotNull(command.getCommandSpec().findOption("-o"), name);
            untested.add(name);
        }
    }

    private void profiles() throws IOException {
        contains(process("profile list"), "\"name\":\"local\",\"current\":true");
        Files.writeString(home.resolve("profiles/remote.properties"), "sasl.password=s3cret");
        assertEquals("(hidden)", field(process("profile describe remote"), "sasl.password"));
        process("profile delete remote");
    }

    private void records() throws IOException {
        json("topic create a -p 2 --config retention.ms=2d");
        assertEquals("created topic b: 2 partitions, replication factor 3\n", text("topic create b -p 2"));
        assertEquals("set segment.bytes=536870912  # 512MiB\n", text("topic alter a --config segment.bytes=0.5GiB"));
        contains(text("topic describe a"), "retention.ms=172800000  # 2d");
        assertEquals("3", field(json("produce a --format json --keep-partition -f " + file(RECORDS)), "records"));
        assertEquals(RECORDS, json("consume a --from earliest --until-end"));
        assertEquals(RECORDS, text("consume a --from earliest -n 3 --format json"));
        assertEquals("h,h=2|2", text("consume a --from -1 --until-end --format %h|%h{h}"));
        String large = ".".repeat(5_000) + "now";
        json("produce b --partition 0 -H x=1=2 -H x -f " + file(large));
        assertEquals(RECORDS, json("search a"));
        assertEquals("0\t0\t\t" + large + "\n", text("search b NOW -i --from -1h"));
        assertEquals("x=1=2,x", text("consume b --from earliest -n 1 --format %h"));
    }

    private void positions() {
        assertEquals(List.of("a1", "a2", "b0"), offsets("a b a --from -2 --until-end"));
        assertEquals(List.of("a2"), offsets("a b --from 2 --until-end"));
        assertEquals(List.of("b0"), offsets("a b --from -1h --until-end"));
        assertEquals(List.of("a0", "a1", "a2", "b0"), offsets("a b --group g --from earliest -n 4"));
        assertEquals(
                ExitCode.USAGE, run("consume a --partition 0 --from 2 -n 1").exitCode());
        json("topic delete-records b --before latest --yes");
        assertEquals(List.of(), offsets("b --from 0 --until-end"));
    }

    private List<String> offsets(String arguments) {
        return text("consume " + arguments + " --format %t%o\\n")
                .lines()
                .sorted()
                .toList();
    }

    private void groupsAndTransactions() throws IOException {
        all(
                "group list",
                "group describe g",
                "group lag g",
                "group reset-offsets g --to -1h --yes",
                "group delete g --yes");
        json("produce b --transactional-id x -f " + file("v"));
        all("transaction list", "transaction describe x", "transaction abort x --yes");
    }

    /** Runs before there is a topic, so that the schedule takes no backup. */
    private void backupSchedule() {
        contains(text("backup schedule --every 6h --keep 3"), "every 6h, keeping 3");
        assertEquals("0", field(json("backup schedule --off"), "interval_ms"));
    }

    private void queues() throws IOException {
        contains(json("topic create jobs -p 1"), "\"default_configs\":{");
        json("topic create failed -p 1");
        json("produce jobs -f " + file("1\n2\n3\n"));
        json("queue create workers jobs --from earliest --key-order --dead-letter-topic failed");
        assertEquals("false", field(json("queue create workers jobs"), "created"));
        contains(
                json("queue list"), "\"key_ordered\":true,\"dead_letter_topic\":\"failed\",\"counts\":{\"backlog\":3,");
        contains(json("queue reset workers jobs --to 2 --yes"), "\"old_start_offset\":0,\"new_start_offset\":2");
        contains(json("queue describe workers"), "\"backlog\":1,");
        assertEquals("0", field(json("queue redrive workers"), "redriven"));
        consumeQueue();
        contains(text("queue list"), "failed (redrive)");
        String remedy = "config alter --group workers --reset errors.deadletterqueue.topic.name"
                + " --reset share.delivery.count.limit --reset share.order";
        contains(run("queue delete workers --yes").errors(), "balsa " + remedy + "\n");
        json(remedy);
        json("queue create workers jobs");
        contains(json("queue list"), "\"key_ordered\":false,\"dead_letter_topic\":\"\"");
        CommandResult withoutOptions = run("queue delete workers --yes -o json");
        checked("queue delete", withoutOptions);
        assertEquals("", withoutOptions.errors());
        assertEquals("[]", json("queue list").strip());
        json("topic delete jobs --yes");
        json("topic delete failed --yes");
    }

    private void consumeQueue() throws IOException {
        json("produce jobs -f " + file("4\n5\n6\n"));
        json("config alter --group workers --set share.delivery.count.limit=2");
        for (int i = 0; i < 3; i++) {
            assertEquals(
                    ExitCode.FAILED,
                    run("queue work workers jobs /no/such/command").exitCode());
        }
        assertEquals("3", field(json("queue receive workers jobs -n 1"), "value"));
        assertEquals("4\n", text("queue receive workers jobs -n 1 --ack reject"));
        // Its output is that of the command.
        CommandResult failing = run("queue work workers jobs --wait 3s --concurrency 2 grep 7");
        assertEquals(ExitCode.OK, failing.exitCode(), failing::toString);
        contains(failing.errors(), "of these deliveries have failed");
        markTested("queue work");
        contains(json("queue describe workers"), "\"accepted\":1,\"dead_lettered\":3,");
        contains(text("consume failed --from earliest --until-end --format %h"), "exit code 1");
        json("queue redrive workers");
        text("queue work workers jobs -n 3 true");
        assertEquals("", text("queue receive workers jobs --wait 0 --ack none"));
        contains(json("queue describe workers jobs"), "\"accepted\":4,");
    }

    private void backups() {
        String id = field(json("backup create"), "backup_id");
        all("backup list", "backup status --wait", "backup verify " + id, "backup scrub --quick");
        contains(text("backup delete-orphans --dry-run"), "no orphaned objects");
        contains(json("backup delete-orphans --yes"), "\"deleted\":[]");
        contains(text("backup list"), "(this cluster)");
        contains(json("backup describe " + id), "\"condition\":\"INTACT\"");
        contains(text("backup describe " + id), "retention.ms=172800000");
        contains(text("backup restore " + id + " --topic a --as c --dry-run"), "nothing was restored");
        String full = field(json("backup create --full"), "backup_id");
        json("backup verify " + full);
        json("backup delete " + full + " --yes");
        json("backup restore " + id + " --topic a --as c --config remote.storage.enable=true");
        assertEquals(List.of("c0", "c1", "c2"), offsets("c --from earliest --until-end"));
        assertEquals("false", field(json("backup cancel-restore"), "cancelled"));
        contains(text("topic describe c"), "REMOTE SIZE");
        json("topic delete c --yes");
        assertEquals(ExitCode.USAGE, run("backup delete " + id).exitCode());
        json("backup delete " + id + " --yes");
        assertEquals(ExitCode.NOT_FOUND, run("backup verify " + id).exitCode());
    }

    private void mirror() throws Exception {
        try (ProcessCluster source = ProcessCluster.in(home.resolve("source").toAbsolutePath(), 1, List.of())) {
            source.up();
            source.balsa("topic", "create", "moved", "-p", "1").expectSuccess();
            source.balsa("produce", "moved", "-f", file("1\n2\n").toString()).expectSuccess();
            String from = " --source " + source.kafkaBootstrap();
            contains(json("mirror plan" + from), "\"topic\":\"moved\",\"partitions\":1,\"action\":\"CREATE\"");
            runMirrorUntilCopied(from);
            assertEquals("2", field(json("mirror verify" + from), "compared_records"));
            contains(json("mirror promote" + from), "\"action\":\"PROMOTED\"");
            contains(json("mirror status"), "\"promoted_end_offsets\":[2]");
            json("topic delete moved --yes");
        }
    }

    /** A running mirror has no result, so all that it prints belongs on standard error. */
    private void runMirrorUntilCopied(String from) throws Exception {
        List<String> command = ProcessCluster.launcher();
        command.addAll(List.of(("mirror run -o json --bootstrap " + bootstrap + from).split(" ", -1)));
        Path output = home.resolve("mirror.out");
        Path errors = home.resolve("mirror.err");
        Process mirror = new ProcessBuilder(command)
                .redirectOutput(output.toFile())
                .redirectError(errors.toFile())
                .start();
        try {
            await().atMost(TIMEOUT).pollInSameThread().untilAsserted(() -> {
                contains(json("mirror status"), "\"state\":\"COPYING\",\"lag_offsets\":0,");
                contains(Files.readString(errors), "copied 2 records");
            });
        } finally {
            mirror.destroyForcibly().waitFor();
        }
        assertEquals("", Files.readString(output));
        markTested("mirror run");
    }

    private void administration() throws IOException {
        all("topic list", "topic describe a", "topic offsets a", "topic alter a --config retention.ms=1d");
        all("perf produce b -n 5 --warm-up 0s --record-size 1KiB", "perf consume b", "perf e2e b -n 5 --warm-up 0");
        all("topic add-partitions b --partitions 3", "topic delete b --yes");
        all("config alter --set log.retention.ms=30d", "config describe");
        all("user set u --new-password-file " + file("a long password"), "user list", "user whoami", "user delete u");
        all(
                "acl add --principal User:u --producer --topic a",
                "acl list",
                "acl remove --principal User:u --producer --topic a");
        all("quota set User:u --fetch-rate 5MB", "quota list", "quota delete User:u");
        all("chaos fault inject 1 delay-syncs --ms 1 --for 1m", "chaos fault list", "chaos fault heal");
        all(
                "cluster status",
                "cluster clients",
                "cluster disconnect --principal User:absent",
                "cluster disks",
                "cluster limits",
                "cluster elections",
                "cluster features",
                "cluster recover");
    }

    private void oneBroker() throws Exception {
        awaitHealth();
        String third = bootstrap.split(",", -1)[2];
        assertEquals("killed", field(json("local kill 3 --dir " + home.resolve("cluster")), "state"));
        assertEquals(RECORDS, json("consume a --from earliest --until-end"));
        assertEquals("false", field(run("cluster health -o json").output(), "healthy"));

        StringWriter errors = new StringWriter();
        CommandLine waiting =
                ChaosMain.commandLine().setErr(new PrintWriter(errors)).setOut(new PrintWriter(new StringWriter()));
        try (ExecutorService executor = Executors.newSingleThreadExecutor()) {
            Future<Integer> exitCode =
                    executor.submit(() -> waiting.execute("topic", "list", "-b", third, "--connect-timeout", "3m"));
            await().atMost(TIMEOUT).untilAsserted(() -> contains(errors.toString(), third + " (connection refused)"));
            assertEquals("ready", field(process("local start 3"), "state"));
            assertEquals(ExitCode.OK, exitCode.get(), errors::toString);
        }
    }

    private void membership() {
        awaitHealth();
        all("doctor", "cluster rebalance --dry-run", "broker safe-to-stop 3 --wait 2m");
        // The cluster may reject these, for example while an earlier change is in progress.
        for (String line : List.of(
                "partition transfer-leader a 0",
                "broker drain 3 --force --no-wait",
                "broker undrain 3",
                "partition reassign a 0 --replicas 1,2 --no-wait",
                "partition cancel-reassignment a 0",
                "broker decommission 3 --dry-run",
                "controller add 3",
                "controller remove 3 --no-wait")) {
            CommandResult result = run(line + " -o json");
            System.out.println(result);
            if (result.exitCode() == ExitCode.OK) {
                checked(line, result);
            } else {
                assertEquals("", result.output());
                contains(result.errors(), "error: ");
                markTested(line);
            }
        }
    }

    private void awaitHealth() {
        await().atMost(TIMEOUT)
                .pollInSameThread()
                .until(() -> run("cluster health -o json").output().contains("\"healthy\":true"));
        markTested("cluster health");
    }

    private void offline() throws IOException {
        json("local stop 2 --dir " + home.resolve("cluster"));
        assertTrue(cluster.broker(2).running().isEmpty());
        Path data = home.resolve("cluster/broker-2/data");
        all("log dump --entries " + data, "log index --rows " + data, "log verify " + data);
        assertEquals(RECORDS, json("log dump --records -p a-1 " + data));
        all("server check-config", "certificate issue u --dir " + home.resolve("ca"), "test --list", "chaos list");
        json(
                "server import-config "
                        + file(
                                "node.id=1\nprocess.roles=broker,controller\nlog.dirs=/data\nlisteners=PLAINTEXT://localhost:9092,C://localhost:9093\ncontroller.listener.names=C\ncontroller.quorum.voters=1@localhost:9093"));
        Path history = home.resolve("history.jsonl");
        all("chaos sample --operations 5000 " + history, "chaos report " + history, "simulate --seeds 1");
    }

    private void purge() throws IOException {
        assertEquals(ExitCode.USAGE, cluster.balsa("down", "--purge").exitCode());
        ProcessHandle unlisted = cluster.process(1);
        Path pid = cluster.brokerDirectory(1).resolve("pid");
        Path hidden = Files.move(pid, pid.resolveSibling("hidden"));
        cluster.broker(3).kill();
        try {
            assertEquals(
                    ExitCode.CONFLICT,
                    run("down --purge --yes --dir " + home.resolve("cluster")).exitCode());
        } finally {
            unlisted.destroyForcibly();
        }
        Files.move(hidden, pid);
        Path foreign = Files.createFile(cluster.directory().resolve("notes"));
        process("down --purge --yes");
        try (Stream<Path> left = Files.list(cluster.directory())) {
            assertEquals(List.of(foreign), left.toList());
        }
        assertFalse(Files.readString(home.resolve("profile.properties")).contains("bootstrap"));
    }

    private Path file(String content) throws IOException {
        return Files.writeString(home.resolve("input"), content);
    }

    private void all(String... lines) {
        Stream.of(lines).forEach(this::json);
    }

    private String json(String line) {
        return checked(line, run(line + " -o json"));
    }

    /** For commands that use the state directory, which comes from the environment. */
    private String process(String line) throws IOException {
        return checked(line, cluster.balsa((line + " -o json").split(" ", -1)));
    }

    private String checked(String line, CommandResult result) {
        assertEquals(ExitCode.OK, result.exitCode(), result::toString);
        assertFalse(result.output().isEmpty(), line);
        result.output()
                .lines()
                .forEach(document -> assertDoesNotThrow(() -> STRICT.fromJson(document, JsonElement.class), line));
        markTested(line);
        return result.output();
    }

    private void markTested(String line) {
        untested.removeIf(name -> (line + " ").startsWith(name + " "));
    }

    private String text(String line) {
        CommandResult result = run(line);
        assertEquals(ExitCode.OK, result.exitCode(), result::toString);
        return result.output();
    }

    private CommandResult run(String line) {
        List<String> arguments = new ArrayList<>(List.of(line.split(" ", -1)));
        CommandLine command = tree;
        for (String word : arguments) {
            command = command.getSubcommands().getOrDefault(word, command);
        }
        if (command.getCommandSpec().findOption("--bootstrap") != null) {
            arguments.addAll(List.of("--bootstrap", bootstrap));
        }
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        StringWriter errors = new StringWriter();
        PrintStream before = System.out;
        System.setOut(new PrintStream(output, true, StandardCharsets.UTF_8));
        try {
            int exitCode = ChaosMain.commandLine()
                    .setOut(new PrintWriter(output, true, StandardCharsets.UTF_8))
                    .setErr(new PrintWriter(errors))
                    .execute(arguments.toArray(String[]::new));
            return new CommandResult(arguments, exitCode, output.toString(StandardCharsets.UTF_8), errors.toString());
        } finally {
            System.setOut(before);
        }
    }

    private static String field(String document, String name) {
        return JsonParser.parseString(document).getAsJsonObject().get(name).getAsString();
    }

    private static void contains(String text, String part) {
        assertTrue(text.contains(part), text);
    }
}
