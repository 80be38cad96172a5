package dev.balsa.chaos.simulated;

import dev.balsa.broker.api.Result;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.queue.api.ShareFetchApi;
import dev.balsa.broker.queue.api.ShareSessions;
import dev.balsa.chaos.workload.ClientProcess;
import dev.balsa.chaos.workload.ShareConnection;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Calls the application layer as the Kafka listener does. It also reaches a broker that is cut off from its peers. */
final class SimulatedShareConnection implements ShareConnection {
    private static final long LATENCY_MS = 1;

    private final ClientProcess client;
    private final SimulatedMachine machine;
    private final ShareSessions.Connection sessions = new ShareSessions.Connection();
    private SimulatedRequest last = new SimulatedRequest();
    private @Nullable ShareFetchApi connected;

    SimulatedShareConnection(ClientProcess client, SimulatedMachine machine) {
        this.client = client;
        this.machine = machine;
    }

    @Override
    public void send(ShareFetchApi.Request request, Consumer<Result<ShareFetchApi.Response>> then) {
        serve(LATENCY_MS, api -> {
            last = new SimulatedRequest();
            var _ = api.serve(last, sessions, request)
                    .<Result<ShareFetchApi.Response>>thenApply(Result.Ok::new)
                    .exceptionally(thrown -> new Result.Failed<>(Futures.failure(thrown)))
                    .thenAccept(result -> client.schedule(LATENCY_MS, () -> then.accept(result)));
        });
    }

    @Override
    public void close() {
        serve(LATENCY_MS + client.random().between(1, client.random().chance(0.5) ? 2 : MAX_CLOSE_DELAY_MS), api -> {
            last.cancel();
            api.disconnect(sessions);
        });
    }

    private void serve(long delayMs, Consumer<ShareFetchApi> call) {
        machine.serve(SimulatedRun.us(delayMs), api -> {
            if (connected == null || connected.equals(api.shareFetch())) {
                connected = api.shareFetch();
                call.accept(connected);
            }
        });
    }
}
