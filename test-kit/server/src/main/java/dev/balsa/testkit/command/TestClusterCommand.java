package dev.balsa.testkit.command;

import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Terminal;
import dev.balsa.testkit.cluster.ClusterOptions;
import dev.balsa.testkit.control.ControlServer;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Runs a disposable cluster for the tests of an application. */
@Command(
        name = "test-cluster",
        description = {
            "Runs a disposable cluster with a JSON API for faults, and prints its addresses as one line of JSON.",
            "It ends and removes its files when its standard input closes or its parent process exits."
        })
public final class TestClusterCommand implements Callable<Integer> {
    private static final int FILE_TYPE_MASK = 0xf000;
    private static final Set<Integer> PIPE_AND_SOCKET = Set.of(0x1000, 0xc000);
    private static final int MAX_PORT = 65_535;

    @Mixin
    private Terminal terminal = new Terminal();

    @Mixin
    private TestClusterOptions cluster = new TestClusterOptions();

    @Option(
            names = "--host",
            paramLabel = "ADDRESS",
            description = "Address to listen on (default: 127.0.0.1). Anyone who can reach it controls the cluster.")
    private String host = ClusterOptions.LOOPBACK;

    @Option(
            names = "--advertised-host",
            paramLabel = "NAME",
            description = "Name under which clients reach the cluster (default: --host, or 127.0.0.1 for a wildcard).")
    private @Nullable String advertisedHost;

    @Option(
            names = "--port",
            paramLabel = "PORT",
            description =
                    "Port of the control API, followed by one Kafka port and then one gRPC port per broker (default: free ports).")
    private int port;

    @Option(
            names = "--detached",
            description = "Outlives its standard input and its parent. End it with a signal or POST /shutdown.")
    private boolean isDetached;

    @Override
    public Integer call() throws IOException {
        if (port < 0 || port + 2 * cluster.brokers() > MAX_PORT) {
            throw new CommandFailure(
                    ExitCode.USAGE, "--port is " + port, "a port that leaves room for two more per broker");
        }
        CompletableFuture<Boolean> end = new CompletableFuture<>();
        if (!isDetached) {
            watchOwner(() -> end.complete(true));
        }
        boolean isWildcard = List.of("0.0.0.0", "::").contains(host);
        String advertised = Objects.requireNonNullElse(advertisedHost, isWildcard ? ClusterOptions.LOOPBACK : host);
        return cluster.run(host, advertised, port, kit -> {
            try (ControlServer server = new ControlServer(kit, () -> end.complete(true))) {
                kit.start();
                server.start();
                terminal.json(kit.addresses());
                end.join();
            }
            return ExitCode.OK;
        });
    }

    /** Watches both signs, since a forked child of the test runner may keep the pipe open. */
    private static void watchOwner(Runnable onGone) {
        ProcessHandle.current().parent().ifPresent(parent -> {
            // If the parent that the launcher has seen is no ancestor, it has exited.
            long expected = Long.getLong("balsa.parent.pid", parent.pid());
            if (!isSelfOrAncestor(expected, parent)) {
                onGone.run();
            }
            var _ = parent.onExit().thenRun(onGone);
        });
        if (isInputPiped()) {
            Thread.ofPlatform().name("balsa-stdin").daemon().start(() -> {
                try {
                    System.in.transferTo(OutputStream.nullOutputStream());
                } catch (IOException e) {
                    LoggerFactory.getLogger(TestClusterCommand.class).info("Standard input has failed", e);
                }
                onGone.run();
            });
        }
    }

    private static boolean isSelfOrAncestor(long pid, ProcessHandle process) {
        return process.pid() == pid
                || process.parent().filter(next -> isSelfOrAncestor(pid, next)).isPresent();
    }

    /** A file or /dev/null would end at once, and reading a terminal would stop a background job. */
    private static boolean isInputPiped() {
        try {
            return PIPE_AND_SOCKET.contains(
                    (int) Files.getAttribute(Path.of("/dev/fd/0"), "unix:mode") & FILE_TYPE_MASK);
        } catch (IOException | UnsupportedOperationException e) {
            return false;
        }
    }
}
