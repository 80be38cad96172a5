package dev.balsa.broker.api.fetch;

import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.memory.MemoryAccount;
import dev.balsa.broker.security.access.Principal;
import java.util.concurrent.CompletableFuture;

/** The context of a part or an attempt of a request, which is cancelled together with its response. */
record PartialRequest(RequestContext whole, CompletableFuture<?> response) implements RequestContext {
    @Override
    public Principal principal() {
        return whole.principal();
    }

    @Override
    public boolean speaksKafka() {
        return whole.speaksKafka();
    }

    @Override
    public boolean sendsFiles() {
        return whole.sendsFiles();
    }

    @Override
    public String clientSoftware() {
        return whole.clientSoftware();
    }

    @Override
    public String listener() {
        return whole.listener();
    }

    @Override
    public String clientHost() {
        return whole.clientHost();
    }

    @Override
    public String clientId() {
        return whole.clientId();
    }

    @Override
    public long remainingNanos() {
        return whole.remainingNanos();
    }

    @Override
    public boolean isCancelled() {
        return response.isCancelled();
    }

    @Override
    public void onCancel(Runnable handler) {
        var _ = response.whenComplete((_, _) -> {
            if (response.isCancelled()) {
                handler.run();
            }
        });
    }

    @Override
    public MemoryAccount memory() {
        return whole.memory();
    }
}
