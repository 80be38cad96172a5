package dev.balsa.chaos.workload;

import dev.balsa.common.error.ErrorReason;
import io.grpc.MethodDescriptor;
import java.util.Arrays;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** A client that takes one step per iteration, and repeats it until one of its callbacks has set the next. */
public class ScriptedClient extends RawClient {
    private static final long RETRY_MS = 100;

    private Runnable step = this::endIteration;
    private Supplier<String> obstacle = () -> "nothing was sent";

    public ScriptedClient(ClientProcess process, WorkloadContext context) {
        super(process, context);
    }

    @Override
    public final void act() {
        step.run();
    }

    /** Describes the last request that had to be repeated. */
    public final String obstacle() {
        return obstacle.get().replaceAll("\\s+", " ");
    }

    /** Sets the {@link #obstacle}, for a loop of several steps. */
    final void blame(Supplier<String> description) {
        obstacle = description;
    }

    /** Makes this request the next step. */
    public final <Q, S> void ask(MethodDescriptor<Q, S> method, Q request, Consumer<S> done) {
        ask(method, request, done, _ -> {});
    }

    public final <Q, S> void ask(
            MethodDescriptor<Q, S> method, Q request, Consumer<S> done, Consumer<FailedCall> failed) {
        Supplier<String> name = () -> method.getBareMethodName() + "(" + request + ")";
        step = () -> call(
                method,
                request,
                response -> {
                    switchBroker();
                    conclude(name, response, done);
                },
                failure -> conclude(name, failure, failed));
    }

    @SuppressWarnings("ReferenceEquality")
    private <T> void conclude(Supplier<String> name, T outcome, Consumer<T> callback) {
        Runnable taken = step;
        callback.accept(outcome);
        if (step == taken) {
            obstacle = () -> name.get() + " returned " + outcome;
            process.schedule(RETRY_MS, this::endIteration);
        } else {
            endIteration();
        }
    }

    /** Continues after these errors; the request is repeated after any other. */
    protected static Consumer<FailedCall> on(Runnable then, ErrorReason... reasons) {
        return failure -> {
            if (Arrays.stream(reasons).anyMatch(failure::is)) {
                then.run();
            }
        };
    }

    /** Makes a pause the next step. */
    public final void pause(long ms, Runnable then) {
        step = () -> process.schedule(ms, () -> {
            then.run();
            endIteration();
        });
    }

    /** Does nothing until a step is set. */
    public final void rest() {
        pause(RETRY_MS, () -> {});
    }
}
