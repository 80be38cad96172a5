package dev.balsa.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.gson.Gson;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.balsa.cli.local.JvmCommandLine;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.QueueAdmin;
import dev.balsa.testkit.command.TestKitMain;
import dev.balsa.testkit.control.TestKit;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.KafkaException;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs {@code balsa test-cluster} and {@code balsa test} as processes. */
@Tag("full")
@Timeout(240)
class CommandsTest {
    @TempDir
    Path directory;

    /** Sends one record with the options in its arguments, and ignores a failure. */
    static final class Shop {
        public static void main(String[] options) throws InterruptedException {
            var addresses = new TestKit.Addresses(System.getenv("KAFKA_BOOTSTRAP_SERVERS"), "", "");
            try (Control control = new Control(addresses);
                    var writer = Listener.KAFKA.writer(control, options)) {
                writer.send("orders", "o-1");
            } catch (ExecutionException ignoredOnPurpose) {
                System.out.println("the send has failed");
            }
        }
    }

    /** Writes to a topic with one replica, and creates the file of sent records only if that succeeds. */
    static final class CarefulShop {
        public static void main(String[] unused) throws InterruptedException, IOException {
            var addresses = new TestKit.Addresses(System.getenv("KAFKA_BOOTSTRAP_SERVERS"), "", "");
            try (Control control = new Control(addresses);
                    Admin admin = Admin.create(Map.of("bootstrap.servers", addresses.kafka()));
                    var writer = Listener.KAFKA.writer(control)) {
                admin.createTopics(List.of(new NewTopic("orders", 1, (short) 1)))
                        .all()
                        .get();
                writer.send("orders", "o-1");
                Files.writeString(Path.of(System.getenv("BALSA_SENT")), "o-1\n");
            } catch (ExecutionException reported) {
                System.out.println("the send has failed");
            }
        }
    }

    /**
     * Writes two orders and drains its queue after each, so that it has work after a fault. Arguments: the listener,
     * and whether it accepts early.
     */
    static final class Billing {
        public static void main(String[] arguments) throws Exception {
            var addresses = new TestKit.Addresses(
                    System.getenv("KAFKA_BOOTSTRAP_SERVERS"), System.getenv("BALSA_BOOTSTRAP"), "");
            Listener listener = Listener.valueOf(arguments[0]);
            boolean acceptsEarly = Boolean.parseBoolean(arguments[1]);
            Path processed = Path.of(System.getenv("BALSA_PROCESSED"));
            try (Control control = new Control(addresses);
                    var admin = new BalsaAdmin(Map.of("bootstrap.servers", addresses.grpc()));
                    var writer = listener.writer(control)) {
                boolean isFirstStart = admin.queues().create("billing", "orders", QueueAdmin.Start.EARLIEST);
                try (var reader = listener.queueReader(control)) {
                    for (String next : List.of("o-1", "o-2")) {
                        if (isFirstStart) {
                            writer.send("orders", next);
                        }
                        while (admin.queues().describe("billing", "orders").stream()
                                .anyMatch(queue -> queue.counts().backlog() > 0 || queue.unavailablePartitions() > 0)) {
                            List<String> orders = reader.poller().get();
                            if (acceptsEarly) {
                                accept(reader);
                            }
                            for (String order : orders) {
                                writer.send("invoices", "invoice for " + order);
                            }
                            Files.write(processed, orders, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
                            if (!acceptsEarly) {
                                accept(reader);
                            }
                        }
                    }
                }
            }
        }

        private static void accept(Listener.Reader reader) {
            try {
                reader.commit().run();
            } catch (KafkaException e) {
                System.out.println("the order may be delivered again: " + e);
            }
        }
    }

    private List<String> java(Class<?> main, String... arguments) throws IOException {
        List<String> command = new ArrayList<>(JvmCommandLine.java(
                "-XX:TieredStopAtLevel=1",
                "-XX:-UsePerfData",
                "-Djava.io.tmpdir=" + Files.createDirectories(directory.resolve("tmp")),
                "-cp",
                System.getProperty("java.class.path"),
                main.getName()));
        command.addAll(List.of(arguments));
        return command;
    }

    private Process start(List<String> command) throws IOException {
        return new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
    }

    private List<Path> leftovers() throws IOException {
        try (Stream<Path> files = Files.list(directory.resolve("tmp"))) {
            return files.toList();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void nothingIsLeftAfterTheEndOfInputOrAKill(boolean isKilled) throws Exception {
        Process cluster = start(java(TestKitMain.class, "test-cluster", "--processes=" + isKilled));
        try (Control kit =
                new Control(new Gson().fromJson(cluster.inputReader().readLine(), TestKit.Addresses.class))) {
            kit.fault("'do': 'pause', 'broker': 1");
            List<ProcessHandle> children = cluster.descendants().toList();
            assertEquals(1, leftovers().size());
            if (isKilled) {
                cluster.toHandle().destroyForcibly();
            } else {
                cluster.getOutputStream().close();
            }
            assertEquals(isKilled ? 137 : 0, cluster.waitFor());
            Awaitility.await().atMost(Duration.ofSeconds(30)).untilAsserted(() -> {
                assertEquals(List.of(), leftovers());
                // An orphan that nothing has reaped yet has no command.
                assertEquals(
                        List.of(),
                        children.stream()
                                .filter(child -> child.info().command().isPresent())
                                .toList());
            });
        } finally {
            cluster.destroyForcibly();
        }
    }

    @Test
    void clusterEndsIfItsParentHasExitedDuringItsStart() throws Exception {
        List<String> command = java(TestKitMain.class, "test-cluster", "--brokers=1");
        command.add(command.indexOf("-cp"), "-Dbalsa.parent.pid=" + Integer.MAX_VALUE);
        Process cluster = start(command);
        try {
            assertEquals(0, cluster.waitFor());
            assertEquals(List.of(), leftovers());
        } finally {
            cluster.destroyForcibly();
        }
    }

    @Test
    void correctProgramWithOneReplicaIsNotBlamed() throws Exception {
        List<String> command = java(
                TestKitMain.class,
                "test",
                "-o=json",
                "--report=" + directory.resolve("report"),
                "--faults=lose-unreplicated,move-leader,kill-leader,produce-rejected",
                "--");
        command.addAll(java(CarefulShop.class));
        Process test = start(command);
        try {
            JsonObject report = JsonParser.parseReader(test.inputReader()).getAsJsonObject();
            assertEquals(
                    List.of("survived", "skipped", "skipped", "skipped", "survived"),
                    Control.fieldOfEach(report, "runs", "result"),
                    report::toString);
        } finally {
            test.destroyForcibly();
        }
    }

    @ParameterizedTest
    @EnumSource
    void workerThatAcceptsBeforeItProducesIsCaught(Listener listener) throws Exception {
        JsonObject report = testWorker(listener, true, "crash-before-acknowledge,crash-after-acknowledge");
        assertEquals(
                List.of("", "", "finished_unprocessed"),
                Control.fieldOfEach(report, "runs", "detail"),
                report::toString);
        Control.assertContains(
                report.toString(), "has accepted", "at orders-0 offset ", "hold on acknowledge, applied");
    }

    @ParameterizedTest
    @EnumSource
    @Timeout(600)
    void correctWorkerSurvivesTheFaultsOfQueues(Listener listener) throws Exception {
        JsonObject report = testWorker(
                listener,
                false,
                "lose-receive-response,lose-acknowledge-request,lose-acknowledge-response,kill-queue-broker,"
                        + "move-queue-leader,crash-before-acknowledge,crash-after-acknowledge");
        assertEquals(
                Collections.nCopies(8, "survived"), Control.fieldOfEach(report, "runs", "result"), report::toString);
    }

    private JsonObject testWorker(Listener listener, boolean acceptsEarly, String faults) throws IOException {
        List<String> command = java(
                TestKitMain.class,
                "test",
                "--crash",
                "--topic=orders=1",
                "--topic=invoices=1",
                "--config=group.share.record.lock.duration.ms=2000",
                "-o=json",
                "--report=" + directory.resolve("report"),
                "--faults=" + faults,
                "--");
        command.addAll(java(Billing.class, listener.name(), Boolean.toString(acceptsEarly)));
        Process test = start(command);
        try {
            return JsonParser.parseReader(test.inputReader()).getAsJsonObject();
        } finally {
            test.destroyForcibly();
        }
    }

    @Test
    void tableNamesTheFaultsThatAProgramDoesNotSurvive() throws Exception {
        List<String> command = java(
                TestKitMain.class,
                "test",
                "--seed=7",
                "-o=json",
                "--report=" + directory.resolve("report"),
                "--faults=lose-produce-request,lose-produce-response,produce-rejected,rebalance",
                "--");
        command.addAll(java(Shop.class, "enable.idempotence=false"));
        Process test = start(command);
        try {
            JsonObject report = JsonParser.parseReader(test.inputReader()).getAsJsonObject();
            assertEquals(1, test.waitFor());
            assertEquals(
                    List.of("survived", "survived", "failed", "failed", "skipped"),
                    Control.fieldOfEach(report, "runs", "result"),
                    report::toString);
            assertEquals(
                    List.of("duplicated", "send_error_ignored"),
                    Control.fieldOfEach(report, "runs", "detail").subList(2, 4));
            Control.assertContains(
                    Files.readString(directory.resolve("report/produce-rejected.log")), "the send has failed");
            assertEquals(List.of(), leftovers());
        } finally {
            test.destroyForcibly();
        }
    }
}
