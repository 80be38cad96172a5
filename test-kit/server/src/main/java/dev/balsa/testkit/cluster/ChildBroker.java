package dev.balsa.testkit.cluster;

import dev.balsa.broker.api.intercept.RequestAction;
import dev.balsa.broker.api.intercept.RequestInterceptor;
import dev.balsa.cli.local.BrokerLog;
import dev.balsa.cli.local.JvmCommandLine;
import java.io.BufferedReader;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** A broker in a child process, which consults this JVM's interceptor over its standard input and output. */
final class ChildBroker implements BrokerRun {
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(30);
    private static final int KEPT_LINES = 200;

    private final Process process;
    private final CompletableFuture<String> ended;

    /** @param temporary the child's directory for temporary files */
    ChildBroker(Path config, Path log, Path temporary, RequestInterceptor interceptor) throws IOException {
        List<String> command = new ArrayList<>(jvm());
        command.addAll(List.of(
                "-Djava.io.tmpdir=" + temporary,
                "-cp",
                System.getProperty("java.class.path"),
                ChildBrokerMain.class.getName(),
                config.toString()));
        process = new ProcessBuilder(command).start();
        CompletableFuture<String> excerpt = CompletableFuture.supplyAsync(
                () -> copy(process.errorReader(StandardCharsets.UTF_8), log),
                task -> Thread.ofPlatform().name("balsa-log-reader").daemon().start(task));
        ended = process.onExit()
                .thenCombine(excerpt, (exited, lines) -> "its process exited with code " + exited.exitValue() + lines);
        Pipe pipe = new Pipe(process.getInputStream(), process.getOutputStream());
        Thread.ofPlatform()
                .name("balsa-pipe-reader")
                .daemon()
                .start(() -> pipe.receive(message -> serve(pipe, interceptor, message)));
    }

    /** Returns an excerpt of the child's last lines, which the shared log does not attribute to a broker. */
    private static String copy(BufferedReader output, Path log) {
        Deque<String> last = new ArrayDeque<>();
        try (output;
                OutputStream file = new FileOutputStream(log.toFile(), /* append= */ true)) {
            for (String line = output.readLine(); line != null; line = output.readLine()) {
                file.write((line + "\n").getBytes(StandardCharsets.UTF_8));
                last.add(line);
                if (last.size() > KEPT_LINES) {
                    last.remove();
                }
            }
        } catch (IOException e) {
            last.add("its output cannot be copied to " + log + ": " + e.getMessage());
        }
        return BrokerLog.excerpt(List.copyOf(last));
    }

    /** Uses the options of {@code bin/balsa}, if this JVM runs from an installation. */
    private static List<String> jvm() {
        String home = System.getProperty("balsa.home");
        List<String> command = new ArrayList<>(JvmCommandLine.java(
                "-XX:+IgnoreUnrecognizedVMOptions",
                "-XX:TieredStopAtLevel=1",
                "-Xlog:disable",
                "-Xlog:all=error:stderr"));
        if (home != null) {
            command.add("@" + Path.of(home, "conf", "test.options"));
            command.add("-Djava.library.path=" + System.getProperty("java.library.path"));
            JvmCommandLine.SERVER.cacheOption().ifPresent(command::add);
        }
        command.addAll(List.of("-Xmx1g", "-XX:MaxDirectMemorySize=512m"));
        return command;
    }

    private static void serve(Pipe pipe, RequestInterceptor interceptor, Pipe.Message message) {
        Consumer<RequestAction> reply = action -> pipe.send(message.reply(action));
        switch (message.kind()) {
            case REQUEST -> {
                var _ = interceptor
                        .onRequest(message.request(), message.batches())
                        .thenAccept(reply);
            }
            case RESPONSE -> {
                var _ = interceptor
                        .onResponse(message.request(), message.effects())
                        .thenAccept(reply);
            }
            case FAILED ->
                interceptor.onFailed(message.request(), message.action().reason());
            case UNDELIVERED -> interceptor.onUndelivered(message.request());
            case ACTION -> throw new IllegalStateException("only the parent sends actions");
        }
    }

    @Override
    public CompletableFuture<String> ended() {
        return ended;
    }

    /** Signals through the handle, since {@link Process#destroy} also closes the pipe, which halts the child. */
    @Override
    public void stop() {
        process.toHandle().destroy();
        if (!Polling.holdsWithin(STOP_TIMEOUT, ended::isDone)) {
            kill();
        }
    }

    @Override
    public void kill() {
        process.toHandle().destroyForcibly();
        ended.join();
    }

    @Override
    public Optional<ProcessHandle> process() {
        return Optional.of(process.toHandle());
    }
}
