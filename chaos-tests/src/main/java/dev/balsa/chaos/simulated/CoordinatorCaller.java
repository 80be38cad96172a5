package dev.balsa.chaos.simulated;

import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.frontend.BrokerApi;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.simulation.engine.Randomness;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** Passes the requests of one group member to the application layer of a broker, with delays and lost responses. */
final class CoordinatorCaller {
    interface Call<T> {
        CompletableFuture<T> send(BrokerApi api, RequestContext context);
    }

    private final SimulatedWorld world;
    private final List<SimulatedMachine> machines;
    private final Randomness random;
    private final Predicate<ErrorReason> onFailure;
    private final Runnable next;
    private int broker;
    private boolean isSettling;

    /**
     * @param onFailure returns whether it has handled the error; otherwise the next request goes to another broker
     * @param next runs after the response or timeout of each call
     */
    CoordinatorCaller(
            SimulatedWorld world,
            List<SimulatedMachine> machines,
            Randomness random,
            Predicate<ErrorReason> onFailure,
            Runnable next) {
        this.world = world;
        this.machines = machines;
        this.random = random;
        this.onFailure = onFailure;
        this.next = next;
    }

    /** Stops losing responses. */
    void settle() {
        isSettling = true;
    }

    /** Sends a request without waiting for it. */
    <T> void send(Call<T> call) {
        machines.get(broker).serve(delayUs(), api -> {
            var _ = call.send(api, new SimulatedRequest());
        });
    }

    <T> void call(Call<T> call, long timeoutMs, Consumer<T> onResponse) {
        SimulatedMachine machine = machines.get(broker);
        SimulatedRequest request = new SimulatedRequest();
        CompletableFuture<Runnable> outcome = new CompletableFuture<>();
        var _ = outcome.thenAccept(handler -> after(0, () -> {
            handler.run();
            next.run();
        }));
        boolean isLost = !isSettling && random.chance(0.03);
        machine.serve(delayUs(), api -> {
            var _ = call.send(api, request).whenComplete((response, error) -> {
                if (!isLost) {
                    Runnable handler = error == null ? () -> onResponse.accept(response) : () -> fail(error);
                    after(random.between(0, 20), () -> outcome.complete(handler));
                }
            });
        });
        after(
                timeoutMs,
                () -> outcome.complete(() -> {
                    machine.serve(delayUs(), _ -> request.cancel());
                    broker = (broker + 1) % machines.size();
                }));
    }

    private void fail(Throwable error) {
        if (!onFailure.test(Futures.failure(error).reason())) {
            broker = (broker + 1) % machines.size();
        }
    }

    private long delayUs() {
        return random.between(100, 20_000);
    }

    void after(long delayMs, Runnable task) {
        world.queue().in(SimulatedRun.us(delayMs), task);
    }
}
