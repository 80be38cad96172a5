package dev.balsa.chaos.simulated;

import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.memory.ClientMemory;
import dev.balsa.broker.api.memory.MemoryAccount;
import dev.balsa.broker.security.access.Principal;

/** The context of a request that a simulated client passes directly to the application layer. */
final class SimulatedRequest implements RequestContext {
    private final MemoryAccount memory = new MemoryAccount(ClientMemory.withDefaults(), new ClientMemory.Shares());
    private Runnable cancelHandler = () -> {};
    private boolean isCancelled;

    /** Simulates the loss of the connection. */
    void cancel() {
        isCancelled = true;
        cancelHandler.run();
    }

    @Override
    public Principal principal() {
        return Principal.ANONYMOUS;
    }

    @Override
    public String listener() {
        return "simulated";
    }

    @Override
    public String clientHost() {
        return "";
    }

    @Override
    public long remainingNanos() {
        return Long.MAX_VALUE;
    }

    @Override
    public boolean isCancelled() {
        return isCancelled;
    }

    @Override
    public void onCancel(Runnable handler) {
        cancelHandler = handler;
        if (isCancelled) {
            handler.run();
        }
    }

    @Override
    public MemoryAccount memory() {
        return memory;
    }
}
