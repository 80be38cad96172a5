package dev.balsa.chaos.simulated;

import dev.balsa.chaos.workload.ClientProcess;
import dev.balsa.chaos.workload.RawClient;
import dev.balsa.simulation.engine.Randomness;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/** Hosts a {@link RawClient} on a simulated machine of its own. */
final class SimulatedClientProcess implements ClientProcess {
    private static final SimulatedChannel.Timeouts TIMEOUTS =
            new SimulatedChannel.Timeouts(SimulatedRun.us(2_000), SimulatedRun.us(5_000));

    private final SimulatedClientContext context;
    private final int number;
    private final SimulatedProcess process;
    private final Randomness random;
    private final List<SimulatedChannel> channels = new ArrayList<>();
    private Runnable scheduleIteration = () -> {};
    private BooleanSupplier skipsIteration = () -> false;
    private boolean isStopping;

    SimulatedClientProcess(SimulatedClientContext context, int number) {
        this.context = context;
        this.number = number;
        this.process = SimulatedProcess.plain(context.world().queue(), Hosts.FIRST_CLIENT + number);
        this.random = context.world().random("client-" + number);
        for (int broker : context.brokers()) {
            channels.add(new SimulatedChannel(context.network(), process, Hosts.listener(broker), TIMEOUTS));
        }
    }

    /** Runs the client's iterations, each after a pause, until {@link #stop} or {@link #crash}. */
    void start(RawClient client, LongSupplier pauseMs) {
        scheduleIteration = () -> schedule(pauseMs.getAsLong(), () -> {
            if (isStopping) {
                return;
            }
            if (skipsIteration.getAsBoolean()) {
                scheduleIteration.run();
            } else {
                client.act();
            }
        });
        scheduleIteration.run();
    }

    void skipIterationsWhile(BooleanSupplier condition) {
        skipsIteration = condition;
    }

    /** Starts no more iterations. */
    void stop() {
        isStopping = true;
    }

    /** Terminates the process, even during an iteration. */
    void crash() {
        process.die();
        context.network().onProcessDeath(process);
    }

    /** Returns a channel with a connection of its own. */
    ManagedChannel connect(String endpoint) {
        return new SimulatedChannel(context.network(), process, endpoint, TIMEOUTS);
    }

    int host() {
        return process.host();
    }

    @Override
    public int number() {
        return number;
    }

    @Override
    public Randomness random() {
        return random;
    }

    @Override
    public long nowMs() {
        return TimeUnit.MICROSECONDS.toMillis(context.world().queue().nowUs());
    }

    @Override
    public void schedule(long delayMs, Runnable task) {
        process.in(SimulatedRun.us(delayMs), task);
    }

    @Override
    public int brokerCount() {
        return channels.size();
    }

    @Override
    public <Q, S> ClientCall<Q, S> newCall(int broker, MethodDescriptor<Q, S> method, long timeoutMs) {
        return channels.get(broker)
                .newCall(method, CallOptions.DEFAULT.withOption(SimulatedChannel.TIMEOUT_MS, timeoutMs));
    }

    @Override
    public void onIterationEnded() {
        scheduleIteration.run();
    }
}
