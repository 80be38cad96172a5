package dev.balsa.broker.http;

import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.memory.MemoryAccount;
import dev.balsa.broker.security.access.Principal;
import java.time.Duration;
import org.eclipse.jetty.server.Request;

/** Presents one HTTP request to the application layer. */
final class HttpCall implements RequestContext {
    private final Principal principal;
    private final MemoryAccount memory;
    private final String clientHost;
    private final long deadlineNanos;
    private volatile Runnable cancelHandler = () -> {};
    private volatile boolean cancelled;

    HttpCall(Principal principal, Request request, Duration timeout, MemoryAccount memory) {
        deadlineNanos = System.nanoTime() + timeout.toNanos();
        this.memory = memory;
        this.principal = principal;
        clientHost = HttpLogins.host(request);
        request.addFailureListener(_ -> cancel());
        Request.addCompletionListener(request, _ -> {
            cancel();
            memory.close();
        });
    }

    private void cancel() {
        cancelled = true;
        cancelHandler.run();
    }

    @Override
    public Principal principal() {
        return principal;
    }

    @Override
    public String listener() {
        return "http";
    }

    @Override
    public String clientHost() {
        return clientHost;
    }

    @Override
    public long remainingNanos() {
        return deadlineNanos - System.nanoTime();
    }

    @Override
    public boolean isCancelled() {
        return cancelled;
    }

    @Override
    public void onCancel(Runnable handler) {
        cancelHandler = handler;
        if (cancelled) {
            handler.run();
        }
    }

    @Override
    public MemoryAccount memory() {
        return memory;
    }
}
