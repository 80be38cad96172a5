package dev.balsa.broker.testing;

import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.memory.ClientMemory;
import dev.balsa.broker.api.memory.MemoryAccount;
import dev.balsa.broker.security.access.Principal;

/** A request without a deadline, which the test can cancel. */
public final class TestContext implements RequestContext {
    private final MemoryAccount memory;
    private Runnable cancelHandler = () -> {};
    private boolean isCancelled;
    private Principal principal = Principal.ANONYMOUS;
    private String listener = "test";
    private String clientId = "";

    public TestContext() {
        this(ClientMemory.withDefaults());
    }

    public TestContext(ClientMemory budgets) {
        this.memory = new MemoryAccount(budgets, new ClientMemory.Shares());
    }

    /** A request that another broker has forwarded. */
    public static TestContext forwarded(Principal principal) {
        TestContext context = new TestContext();
        context.principal = principal;
        context.listener = PEER_LISTENER;
        return context;
    }

    public TestContext withClientId(String id) {
        clientId = id;
        return this;
    }

    @Override
    public String clientId() {
        return clientId;
    }

    public void cancel() {
        isCancelled = true;
        cancelHandler.run();
    }

    @Override
    public Principal principal() {
        return principal;
    }

    @Override
    public String listener() {
        return listener;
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
    }

    @Override
    public MemoryAccount memory() {
        return memory;
    }
}
