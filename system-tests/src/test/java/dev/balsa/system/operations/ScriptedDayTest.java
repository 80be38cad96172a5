package dev.balsa.system.operations;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.cluster.CommandResult;
import dev.balsa.chaos.cluster.ProcessCluster;
import dev.balsa.cli.Balsa;
import dev.balsa.cli.ExitCode;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.BrokerDescription;
import dev.balsa.client.admin.MembershipDescription;
import dev.balsa.client.admin.OffsetSpec;
import dev.balsa.client.admin.PartitionDescription;
import dev.balsa.client.producer.BalsaProducer;
import dev.balsa.client.producer.ProducerRecord;
import dev.balsa.client.serialization.StringSerializer;
import dev.balsa.system.support.KeyedLoad;
import dev.balsa.system.support.LogContents;
import dev.balsa.system.support.Settings;
import dev.balsa.system.support.TransactionalCopy;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * An operator's day under load, with default client retries: grow from three brokers to five, rebalance while the
 * controller is killed, move a controller, decommission a running and a dead broker, and restart the rest. No request
 * fails, no record is lost or duplicated, and the leaders end up balanced.
 */
@Tag("full")
@Timeout(600)
class ScriptedDayTest {

    private static final String TOPIC = "orders";
    private static final int PARTITIONS = 12;
    private static final int RECORDS_PER_SECOND = 500;
    private static final int BACKLOG_RECORDS = 600;

    private final Path home = Path.of("target/clusters/scripted-day").toAbsolutePath();
    private String bootstrap = "";

    @Test
    void growRebalanceShrinkAndRoll() throws Exception {
        List<String> options = new ArrayList<>(Settings.SMALL_JOURNAL);
        options.add("offsets.topic.num.partitions=2");
        options.add("transaction.state.log.num.partitions=2");
        try (ProcessCluster cluster = ProcessCluster.in(home, 3, options)) {
            cluster.up();
            bootstrap = cluster.bootstrap();
            balsa("topic", "create", TOPIC, "--partitions", "" + PARTITIONS, "--replication-factor", "3");
            balsa("topic", "create", "copy", "--partitions", "1", "--replication-factor", "3");
            writeBacklog();
            try (TransactionalCopy copy = new TransactionalCopy(bootstrap, TOPIC, "copy");
                    KeyedLoad load = new KeyedLoad(bootstrap, TOPIC, PARTITIONS, 60, RECORDS_PER_SECOND);
                    BalsaAdmin admin = new BalsaAdmin(Map.of("bootstrap.servers", bootstrap))) {
                load.start();
                Awaitility.await("a transaction").atMost(Duration.ofSeconds(60)).until(() -> copy.copied() > 0);
                cluster.growTo(5);
                cluster.up();
                rebalance(cluster, admin);
                shrink(cluster, admin);
                roll(cluster, admin);
                Awaitility.await("balanced leaders")
                        .atMost(Duration.ofSeconds(60))
                        .pollInterval(Duration.ofSeconds(1))
                        .untilAsserted(() -> assertEquals(
                                Map.of(2, 4L, 3, 4L, 4, 4L),
                                admin.describeTopic(TOPIC).partitions().stream()
                                        .collect(Collectors.groupingBy(
                                                PartitionDescription::leader, Collectors.counting()))));

                load.finish();
                assertEquals(List.of(), load.failures());
                assertEquals(load.sentCount(), load.acknowledgedCount());
                LogContents log = LogContents.read(bootstrap, TOPIC, PARTITIONS);
                assertEquals(List.of(), log.violations(load));
                assertEquals(load.sentCount(), log.size(), "every record must be stored exactly once");
                Awaitility.await("the copy")
                        .atMost(Duration.ofSeconds(60))
                        .until(() -> copy.copied() >= load.sentCount());
                assertEquals(
                        load.sentCount(), admin.listOffset(new TopicPartition("copy", 0), new OffsetSpec.Latest()));
            }
        }
    }

    /** Gives the throttle something to slow down. */
    private void writeBacklog() {
        balsa("topic", "create", "backlog", "--partitions", "3", "--replication-factor", "3");
        try (BalsaProducer<String, String> producer = new BalsaProducer<>(
                Map.of("bootstrap.servers", bootstrap), new StringSerializer(), new StringSerializer())) {
            for (int i = 0; i < BACKLOG_RECORDS; i++) {
                var _ = producer.send(new ProducerRecord<>("backlog", i % 3, null, "x".repeat(30_000)));
            }
        }
    }

    private void rebalance(ProcessCluster cluster, BalsaAdmin admin) throws IOException {
        assertTrue(balsa("cluster", "rebalance", "--dry-run").contains("planned"));
        assertTrue(admin.membership().describe(false).isSettled());
        balsa("cluster", "rebalance", "--throttle", "8KiB", "--no-wait");
        Awaitility.await("a throttled copy")
                .atMost(Duration.ofSeconds(60))
                .until(() -> balsa("cluster", "rebalance", "--status").contains("% copied"));

        int controller = Awaitility.await("a controller")
                .atMost(Duration.ofSeconds(60))
                .until(() -> admin.describeCluster().controller(), id -> id > 0);
        cluster.kill(controller);
        CommandResult unsafe = run("broker", "safe-to-stop", "" + (controller % 3 + 1));
        assertEquals(ExitCode.CONFLICT, unsafe.exitCode());
        assertTrue(unsafe.output().contains("__metadata-0"), unsafe.output());
        cluster.up();
        MembershipDescription status = admin.membership().describe(false);
        assertTrue(
                status.rebalancing()
                        && status.moves().stream()
                                .anyMatch(move -> move.partition().topic().equals("backlog")),
                status::toString);

        balsa("cluster", "rebalance", "--throttle", "20MiB", "--timeout", "120");
        assertEquals(
                List.of(12, 12, 12, 12, 12),
                admin.describeCluster().brokers().stream()
                        .map(BrokerDescription::replicas)
                        .toList());
    }

    private void shrink(ProcessCluster cluster, BalsaAdmin admin) throws IOException {
        balsa("controller", "add", "4", "--timeout", "60");
        assertTrue(balsa("controller", "remove", "1", "--timeout", "60").contains("controller.quorum.voters=2@"));
        ProcessHandle leaving = cluster.process(1);
        balsa("broker", "decommission", "1", "--timeout", "120");
        Awaitility.await("the exit of broker 1").atMost(Duration.ofSeconds(30)).until(() -> !leaving.isAlive());
        cluster.kill(5);
        Awaitility.await("new leaders")
                .atMost(Duration.ofSeconds(60))
                .until(() -> admin.describeCluster().leaderless().isEmpty());
        balsa("broker", "decommission", "5", "--timeout", "120");

        CommandResult returned = cluster.balsa(
                "server",
                "start",
                "--config",
                cluster.brokerDirectory(5).resolve("broker.properties").toString());
        assertEquals(ExitCode.USAGE, returned.exitCode());
        assertTrue(returned.errors().contains("was decommissioned"), returned.errors());
        assertEquals(
                List.of(2, 3, 4),
                admin.describeCluster().brokers().stream()
                        .map(BrokerDescription::id)
                        .toList());
    }

    private void roll(ProcessCluster cluster, BalsaAdmin admin) throws IOException {
        for (int id = 2; id <= 4; id++) {
            String broker = Integer.toString(id);
            balsa("broker", "safe-to-stop", broker, "--wait", "60");
            // One broker is drained first; the others hand over when they receive the signal.
            if (id == 2) {
                assertTrue(balsa("broker", "drain", broker, "--timeout", "60").contains("leads 0 partitions"));
                assertTrue(run("broker", "drain", "3").errors().contains(TOPIC + "-0"));
            }
            ProcessHandle process = cluster.process(id);
            process.destroy();
            process.onExit().join();
            cluster.up();
            balsa("broker", "undrain", broker);
        }
        assertTrue(admin.membership().describe(false).isSettled());
    }

    private String balsa(String... arguments) {
        return run(arguments).expectSuccess().output();
    }

    /** Runs a command in this JVM, to leave the CPUs to the brokers. */
    private CommandResult run(String... arguments) {
        List<String> all = new ArrayList<>(List.of(arguments));
        all.addAll(List.of("--bootstrap", bootstrap));
        StringWriter output = new StringWriter();
        StringWriter errors = new StringWriter();
        int exitCode = Balsa.commandLine()
                .setOut(new PrintWriter(output))
                .setErr(new PrintWriter(errors))
                .execute(all.toArray(String[]::new));
        System.out.print("balsa " + String.join(" ", arguments) + System.lineSeparator() + errors + output);
        return new CommandResult(all, exitCode, output.toString(), errors.toString());
    }
}
