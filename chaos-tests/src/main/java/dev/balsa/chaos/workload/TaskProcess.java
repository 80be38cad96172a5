package dev.balsa.chaos.workload;

import dev.balsa.client.net.BrokerFailure;
import dev.balsa.client.net.UnaryCalls.Outcome;
import dev.balsa.mirror.CopyTransport;
import dev.balsa.mirror.Scheduler;
import dev.balsa.simulation.engine.Randomness;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;

/** A client process with blocking tasks. It must be {@linkplain #kill killed} in the end, to end their threads. */
public final class TaskProcess implements CopyTransport {
    private final ClientProcess process;
    private final Runnable crash;
    private final Consumer<String> log;
    private final Coroutines tasks;
    private ToLongFunction<Object> lateByMs = _ -> -1;
    private int broker;

    /** @param crash ends the timers and connections of the process */
    public TaskProcess(ClientProcess process, Runnable crash, Consumer<String> log) {
        this.process = process;
        this.crash = crash;
        this.log = log;
        this.tasks = new Coroutines(process);
        this.broker = process.number() % process.brokerCount();
    }

    public Scheduler scheduler() {
        return tasks;
    }

    Randomness random() {
        return process.random();
    }

    void log(String line) {
        log.accept(line);
    }

    /** Starts a task, and returns its end. An exception of the task fails the run. */
    public CompletableFuture<?> start(Runnable task) {
        var end = new CompletableFuture<Boolean>();
        tasks.start(() -> {
            task.run();
            end.complete(true);
        });
        return end;
    }

    /** Starts a task that takes this step again and again, each time after a random pause. */
    void repeat(long maxPauseMs, Runnable step) {
        tasks.start(() -> {
            while (true) {
                sleep(random().between(1, maxPauseMs));
                step.run();
            }
        });
    }

    /** Suspends the calling task. */
    void sleep(long ms) {
        tasks.await(new CompletableFuture<>(), ms);
    }

    /** Runs no task for this long, as after SIGSTOP. */
    public void pause(long ms) {
        tasks.pause(ms);
    }

    /** Ends the process once the calling task has ended. */
    void exit() {
        process.schedule(1, this::kill);
    }

    /** Ends the process as SIGKILL does. Its own tasks must not call this. */
    public void kill() {
        crash.run();
        tasks.kill();
    }

    /**
     * Makes calls fail although their requests arrive.
     *
     * @param lateByMs sees each request, and returns how long after the failure it is sent; negative for a normal call
     */
    public void loseResponses(ToLongFunction<Object> lateByMs) {
        this.lateByMs = lateByMs;
    }

    /** Ignores the leader, so that forwarding is covered. Changes the broker after a failure, and at random. */
    @Override
    public <Q, R> CompletableFuture<Outcome<R>> call(
            String leader, MethodDescriptor<Q, R> method, Q request, long timeoutMs) {
        var outcome = new CompletableFuture<Outcome<R>>();
        long delayMs = lateByMs.applyAsLong(request);
        if (delayMs < 0) {
            send(method, request, timeoutMs, outcome);
        } else {
            outcome.complete(new Outcome.Failed<>(BrokerFailure.of(Status.UNAVAILABLE.asException())));
            process.schedule(delayMs, () -> send(method, request, timeoutMs, outcome));
        }
        return outcome;
    }

    private <Q, R> void send(
            MethodDescriptor<Q, R> method, Q request, long timeoutMs, CompletableFuture<Outcome<R>> outcome) {
        if (random().chance(0.1)) {
            broker = (broker + 1) % process.brokerCount();
        }
        int target = broker;
        ClientCalls.asyncUnaryCall(process.newCall(target, method, timeoutMs), request, new StreamObserver<>() {
            @Override
            public void onNext(R response) {
                outcome.complete(new Outcome.Success<>(response));
            }

            @Override
            public void onError(Throwable error) {
                broker = (target + 1) % process.brokerCount();
                outcome.complete(new Outcome.Failed<>(BrokerFailure.of(error)));
            }

            @Override
            public void onCompleted() {}
        });
    }
}
