package dev.balsa.chaos.virtual;

import dev.balsa.chaos.workload.FailedCall;
import dev.balsa.simulation.engine.Randomness;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A client of a simulated cluster that uses only the generated stubs, like the raw workloads. It runs one operation at
 * a time. A crash terminates its process without a graceful shutdown.
 */
abstract class VirtualClient {
    static final long TIMEOUT_MS = 3_000;
    private static final VirtualChannel.Timeouts TIMEOUTS =
            new VirtualChannel.Timeouts(VirtualRun.us(2_000), VirtualRun.us(5_000));

    final VirtualClientContext context;
    final int number;
    final VirtualProcess process;
    final Randomness random;
    private final List<VirtualChannel> channels = new ArrayList<>();
    private int current;
    private boolean isStopping;

    /** @param number the client's unique process number in the history */
    VirtualClient(VirtualClientContext context, int number) {
        this.context = context;
        this.number = number;
        this.process = VirtualProcess.plain(context.world().queue(), Hosts.FIRST_CLIENT + number);
        this.random = context.world().random("client-" + number);
        for (int broker : context.brokers()) {
            channels.add(new VirtualChannel(context.network(), process, Hosts.listener(broker), TIMEOUTS));
        }
        current = number % channels.size();
    }

    /** Returns the name of the client's workload. */
    abstract String load();

    /** Creates a replacement with a new process number, after this client has crashed. */
    abstract VirtualClient successor(int other);

    /** Starts one operation, which must call {@link #scheduleNext} on completion. */
    abstract void act();

    /** Returns the pause between operations. */
    long pauseUs() {
        return VirtualRun.us(random.between(1, 60)) * slowdown();
    }

    int slowdown() {
        return context.slowdown();
    }

    long timeoutMs() {
        return TIMEOUT_MS;
    }

    void start() {
        context.history().event(new dev.balsa.chaos.history.HistoryEvent.Joined(number, load()));
        scheduleNext();
    }

    final void scheduleNext() {
        process.in(pauseUs(), () -> {
            if (!isStopping) {
                act();
            }
        });
    }

    /** Stops starting new operations. */
    final void stop() {
        isStopping = true;
    }

    final void crash() {
        process.die();
        context.network().onProcessDeath(process);
    }

    // ---- calls --------------------------------------------------------------------------------------------------

    final int channelCount() {
        return channels.size();
    }

    final void switchBroker() {
        current = (current + 1) % channels.size();
    }

    /** Sends a request to the current broker and invokes exactly one of the callbacks. */
    final <Q, S> void call(MethodDescriptor<Q, S> method, Q request, Consumer<S> done, Consumer<FailedCall> failed) {
        call(current, method, request, done, failure -> {
            switchBroker();
            failed.accept(failure);
        });
    }

    final <Q, S> void call(
            int channel, MethodDescriptor<Q, S> method, Q request, Consumer<S> done, Consumer<FailedCall> failed) {
        ClientCall<Q, S> call = channels.get(channel)
                .newCall(method, CallOptions.DEFAULT.withOption(VirtualChannel.TIMEOUT_MS, timeoutMs()));
        ClientCalls.asyncUnaryCall(call, request, new StreamObserver<>() {
            private @Nullable S response;

            @Override
            public void onNext(S value) {
                response = value;
            }

            @Override
            public void onError(Throwable thrown) {
                failed.accept(
                        thrown instanceof StatusRuntimeException status
                                ? FailedCall.of(status)
                                : new FailedCall(String.valueOf(thrown), false));
            }

            @Override
            public void onCompleted() {
                S given = response;
                if (given == null) {
                    failed.accept(new FailedCall("no response", false));
                } else {
                    done.accept(given);
                }
            }
        });
    }
}
