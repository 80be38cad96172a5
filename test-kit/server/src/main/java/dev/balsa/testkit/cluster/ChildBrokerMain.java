package dev.balsa.testkit.cluster;

import dev.balsa.broker.api.intercept.InterceptedRequest;
import dev.balsa.broker.api.intercept.RequestAction;
import dev.balsa.broker.api.intercept.RequestInterceptor;
import dev.balsa.broker.api.intercept.RequestInterceptor.Batch;
import dev.balsa.broker.api.intercept.RequestInterceptor.Effect;
import dev.balsa.broker.config.ConfigException;
import dev.balsa.broker.config.ConfigReader;
import dev.balsa.broker.server.BrokerLogging;
import dev.balsa.broker.server.BrokerSettings;
import dev.balsa.broker.server.EmbeddedBroker;
import dev.balsa.cli.ExitCode;
import dev.balsa.common.error.ErrorReason;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/** The process of a {@link ChildBroker}. It halts when its parent ends. */
public final class ChildBrokerMain implements RequestInterceptor {
    private final Pipe pipe = new Pipe(System.in, new FileOutputStream(FileDescriptor.out));
    private final Map<Long, CompletableFuture<RequestAction>> waiting = new ConcurrentHashMap<>();

    private ChildBrokerMain() {}

    /** @param arguments the configuration file */
    public static void main(String[] arguments) throws IOException, ConfigException {
        System.setOut(System.err);
        BrokerLogging.install();
        ChildBrokerMain child = new ChildBrokerMain();
        Thread.ofPlatform().name("balsa-pipe-reader").daemon().start(child::receiveUntilParentEnds);
        var broker = new EmbeddedBroker(
                new ConfigReader(BrokerSettings.OPTIONS)
                        .file(Path.of(arguments[0]))
                        .read(),
                child,
                1);
        Runtime.getRuntime().addShutdownHook(Thread.ofPlatform().unstarted(broker::stop));
        Runtime.getRuntime().halt(broker.ended().join().isEmpty() ? ExitCode.OK : ExitCode.FAILED);
    }

    private void receiveUntilParentEnds() {
        pipe.receive(message ->
                Objects.requireNonNull(waiting.remove(message.request().id())).complete(message.action()));
        Runtime.getRuntime().halt(ExitCode.OK);
    }

    @Override
    public CompletableFuture<RequestAction> onRequest(InterceptedRequest request, List<Batch> batches) {
        return ask(Pipe.Message.of(Pipe.Kind.REQUEST, request, batches, List.of()));
    }

    @Override
    public CompletableFuture<RequestAction> onResponse(InterceptedRequest request, List<Effect> effects) {
        return ask(Pipe.Message.of(Pipe.Kind.RESPONSE, request, List.of(), effects));
    }

    @Override
    public void onFailed(InterceptedRequest request, ErrorReason reason) {
        var error = new RequestAction(RequestAction.Kind.FAIL, reason, "", "");
        pipe.send(new Pipe.Message(Pipe.Kind.FAILED, request, List.of(), List.of(), error));
    }

    @Override
    public void onUndelivered(InterceptedRequest request) {
        pipe.send(Pipe.Message.of(Pipe.Kind.UNDELIVERED, request, List.of(), List.of()));
    }

    private CompletableFuture<RequestAction> ask(Pipe.Message message) {
        CompletableFuture<RequestAction> action = new CompletableFuture<>();
        waiting.put(message.request().id(), action);
        pipe.send(message);
        return action;
    }
}
