package dev.balsa.testkit.command;

import dev.balsa.broker.config.ConfigException;
import dev.balsa.broker.server.BrokerLogging;
import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ErrorMapper;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Units;
import dev.balsa.testkit.cluster.BrokerRpc;
import dev.balsa.testkit.cluster.ClusterOptions;
import dev.balsa.testkit.cluster.Janitor;
import dev.balsa.testkit.control.TestKit;
import dev.balsa.testkit.json.ControlException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that both test kit commands have, and the life cycle of their cluster. */
final class TestClusterOptions {
    @Option(names = "--brokers", paramLabel = "N", description = "Number of brokers, 1 to 9 (default: 3).")
    private int brokers = 3;

    @Option(
            names = "--processes",
            description =
                    "Runs each broker in a process of its own, so that faults are real signals. By default they share one JVM, which starts faster.")
    private boolean hasProcesses;

    @Option(names = "--config", paramLabel = "KEY=VALUE", description = "A broker option. May be repeated.")
    private Map<String, String> configs = new LinkedHashMap<>();

    @Option(
            names = "--log",
            paramLabel = "FILE",
            description = "Appends the brokers' log to this file, which outlives the cluster.")
    private @Nullable Path log;

    /** Uses a cluster that has not been started yet. */
    interface Session {
        int run(TestKit kit) throws IOException;
    }

    int brokers() {
        return brokers;
    }

    /** Runs the session, and removes the cluster afterwards or when the JVM is told to exit. */
    int run(String host, String advertisedHost, int port, Session session) throws IOException {
        if (brokers < 1 || brokers > ClusterOptions.MAX_BROKERS) {
            throw new CommandFailure(
                    ExitCode.USAGE, "--brokers is " + brokers, "a number from 1 to " + ClusterOptions.MAX_BROKERS);
        }
        var options = new ClusterOptions(
                brokers,
                hasProcesses,
                host,
                advertisedHost,
                port,
                Units.expand(configs),
                log == null ? null : log.toAbsolutePath());
        try (Janitor janitor = new Janitor()) {
            // These libraries unpack their native code there, and delete it only on a clean exit.
            System.setProperty("org.xerial.snappy.tempdir", janitor.directory().toString());
            System.setProperty("ZstdTempFolder", janitor.directory().toString());
            try (TestKit kit = new TestKit(options, janitor)) {
                BrokerLogging.install();
                BrokerLogging.configure(
                        Map.of(BrokerLogging.FILE_VARIABLE, kit.log().toString()));
                Runtime.getRuntime().addShutdownHook(Thread.ofPlatform().unstarted(() -> remove(kit, janitor)));
                return run(session, kit);
            }
        } catch (ConfigException e) {
            throw new CommandFailure(
                    ExitCode.USAGE, String.join("; ", e.problems()), "balsa server check-config shows all options");
        }
    }

    private int run(Session session, TestKit kit) throws IOException {
        try {
            return session.run(kit);
        } catch (ControlException | BrokerRpc.RpcException e) {
            String message = String.valueOf(e.getMessage());
            String readLog = log == null ? "the same command with --log FILE keeps the brokers' log" : "read " + log;
            throw new CommandFailure(ExitCode.FAILED, message, ErrorMapper.adviceFor(message, readLog));
        }
    }

    private static void remove(TestKit kit, Janitor janitor) {
        try (janitor) {
            kit.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
