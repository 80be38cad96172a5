package dev.balsa.testkit;

import static dev.balsa.testkit.Control.assertContains;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.balsa.cli.local.JvmCommandLine;
import dev.balsa.testkit.command.TestKitMain;
import dev.balsa.testkit.control.TestKit;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import javax.xml.parsers.DocumentBuilderFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code balsa test --service} as a process. The part {@code applications} of CI covers the common bugs. */
@Tag("full")
@Timeout(300)
class ServiceTest {
    @TempDir
    Path directory;

    private List<String> program = java(Billing.class, "table");

    /**
     * Appends each order to the file in its first argument, and exits if a commit fails. A second argument limits the
     * number of its commits.
     */
    static final class Billing {
        public static void main(String[] arguments) throws IOException {
            var addresses = new TestKit.Addresses(System.getenv("KAFKA_BOOTSTRAP_SERVERS"), "", "");
            if (System.getenv("BALSA_INSTANCE").equals("2")) {
                throw new IOException("the port is in use");
            }
            try (Control control = new Control(addresses);
                    var reader = Listener.KAFKA.reader(control, false)) {
                int commits = arguments.length > 1 ? Integer.parseInt(arguments[1]) : Integer.MAX_VALUE;
                while (true) {
                    List<String> orders = reader.poller().get();
                    if (!orders.isEmpty()) {
                        Files.write(
                                Path.of(arguments[0]), orders, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
                        if (commits-- > 0) {
                            reader.commit().run();
                        }
                    }
                }
            }
        }
    }

    private JsonObject test(int exitCode, String... options) throws Exception {
        List<String> command = java(TestKitMain.class, "test", "--service", "-o=json", "--seed=1", "--report=report");
        command.addAll(List.of(options));
        command.add("--");
        command.addAll(program);
        Process test = new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        try {
            JsonObject report = JsonParser.parseReader(test.inputReader()).getAsJsonObject();
            assertEquals(exitCode, test.waitFor(), report::toString);
            return report;
        } finally {
            test.destroyForcibly();
        }
    }

    private static List<String> java(Class<?> main, String... arguments) {
        List<String> command = new ArrayList<>(JvmCommandLine.java(
                "-XX:TieredStopAtLevel=1",
                "-XX:-UsePerfData",
                "-cp",
                System.getProperty("java.class.path"),
                main.getName()));
        command.addAll(List.of(arguments));
        return command;
    }

    private String file(String name) throws IOException {
        return Files.readString(directory.resolve("report").resolve(name));
    }

    @Test
    void exitIsShownAndAFaultThatWasNotMetIsNotSurvived() throws Exception {
        JsonObject report = test(
                0,
                "--input=orders=9",
                "--id=/order/id",
                "--before=: > table",
                "--processed=cut -d '\"' -f 6 table",
                "--faults=expire-session,second-instance");

        assertEquals(
                List.of("survived", "survived", "not_exercised"),
                Control.fieldOfEach(report, "runs", "result"),
                report::toString);
        assertContains(Control.fieldOfEach(report, "runs", "detail").get(1), "restarted once after exit code 1");
        assertEquals(
                List.of(true, false, true),
                Control.fieldOfEach(report, "runs", "repeats").stream()
                        .map("0"::equals)
                        .toList());
        assertContains(file("second-instance.html"), "NOT EXERCISED", "the port is in use", "--faults second-instance");
        assertContains(file("index.html"), "PASSED", "Survived 1 of 1 faults; 1 more was not exercised");
    }

    @Test
    void failedCheckFailsEveryFormOfTheReport() throws Exception {
        Files.writeString(directory.resolve("orders.jsonl"), """
                {"key": "a", "value": "o-1"}
                {"key": "b", "value": {"id": 2}, "headers": [{"key": "h", "value": null}]}

                {"value_base64": "by0z"}
                """);
        JsonObject report = test(
                1,
                "--input=orders=orders.jsonl",
                "--before=: > table",
                "--check=test $(wc -l < table) = 3 || { printf 'unbalanced \\001\\n'; exit 4; }",
                "--faults=crash-before-commit");

        assertEquals(
                List.of("", "--check has failed with exit code 4"),
                Control.fieldOfEach(report, "runs", "detail"),
                report::toString);
        assertContains(file("crash-before-commit.html"), "FAILED", "unbalanced");
        assertFalse(file("crash-before-commit.html").contains("PASSED"));
        var suite = DocumentBuilderFactory.newDefaultInstance()
                .newDocumentBuilder()
                .parse(directory.resolve("report/junit.xml").toFile())
                .getDocumentElement();
        assertEquals(List.of("2", "1"), List.of(suite.getAttribute("tests"), suite.getAttribute("failures")));
    }

    @Test
    void serviceThatProcessesItsInputButStopsCommittingIsBehind() throws Exception {
        program = java(Billing.class, "table", "1");
        JsonObject report = test(1, "--input=orders=9", "--processed=cat table", "--faults=rebalance");

        assertEquals(List.of("commit_behind"), Control.fieldOfEach(report, "runs", "detail"), report::toString);
        assertContains(report.toString(), "commit when the input pauses");
    }

    @Test
    void resultsOfAnEarlierRunAreRejected() throws Exception {
        JsonObject report = test(1, "--input=orders=3", "--processed=echo id; cat table", "--faults=crash");

        assertEquals(List.of("survived", "failed"), Control.fieldOfEach(report, "runs", "result"), report::toString);
        assertContains(report.toString(), "delete the results of earlier runs with --before");
    }

    @Test
    void commandThatHangsFailsTheRunAndIsKilled() throws Exception {
        JsonObject report = test(1, "--input=orders=9", "--timeout=30s", "--processed=sleep 999 & echo $! > pid; wait");

        assertContains(report.toString(), "--processed has not ended within 30 s");
        assertHasEnded("pid");
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void crashLoopIsNamedAndItsOrphansAreKilled() throws Exception {
        program = List.of("sh", "-c", "(sleep 999 & echo $! > pid); exit 7");
        JsonObject report = test(1, "--input=orders=9");

        assertContains(report.toString(), "exits whenever it is started", "after exit code 7");
        assertHasEnded("pid");
    }

    /** An orphan that nothing has reaped still has a handle, but no command. */
    private void assertHasEnded(String pidFile) throws IOException {
        Optional<ProcessHandle> process = ProcessHandle.of(
                Long.parseLong(Files.readString(directory.resolve(pidFile)).strip()));
        try {
            assertEquals(Optional.empty(), process.flatMap(each -> each.info().command()));
        } finally {
            process.ifPresent(ProcessHandle::destroyForcibly);
        }
    }

    @Test
    void campaignWithoutAFaultThatWasMetFails() throws Exception {
        var _ = test(1, "--input=orders=3", "--faults=second-instance,lose-produce-response");

        assertContains(file("junit.xml"), "failures=\"1\"", "No fault has reached the program");
    }
}
