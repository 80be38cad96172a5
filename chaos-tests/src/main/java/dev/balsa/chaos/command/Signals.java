package dev.balsa.chaos.command;

import dev.balsa.chaos.run.Interruption;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandleProxies;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Turns the first SIGINT or SIGTERM into an {@link Interruption}. A second one exits the JVM as usual, so that only the
 * shutdown hooks run. Such a hook could not do the first part, since the JVM ignores signals while it runs.
 *
 * <p>The JDK's only API for signals is used by reflection, because no annotation suppresses the warning about it.
 */
final class Signals implements AutoCloseable {
    /** Tools such as {@code timeout} send one signal twice: to the process, and to its group. */
    private static final long ECHO_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final Interruption interruption = new Interruption();
    private final Consumer<String> progress;
    private final Map<Object, Object> previousHandlers = new HashMap<>();
    private long firstNanos;

    private Signals(Consumer<String> progress) {
        this.progress = progress;
    }

    /** Handles the signals until the result is closed. */
    static Signals handle(Consumer<String> progress) {
        Signals signals = new Signals(progress);
        try {
            signals.install();
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("this JVM cannot handle signals; it needs the module jdk.unsupported", e);
        }
        return signals;
    }

    Interruption interruption() {
        return interruption;
    }

    private synchronized void install() throws ReflectiveOperationException {
        Consumer<Object> listener = this::onSignal;
        MethodHandle accept = MethodHandles.publicLookup()
                .findVirtual(Consumer.class, "accept", MethodType.methodType(void.class, Object.class))
                .bindTo(listener);
        Object handler = MethodHandleProxies.asInterfaceInstance(handlerType(), accept);
        for (String name : List.of("INT", "TERM")) {
            Object signal = signalType().getConstructor(String.class).newInstance(name);
            previousHandlers.put(signal, setHandler(signal, handler));
        }
    }

    private synchronized void onSignal(Object signal) {
        if (!interruption.isRequested()) {
            firstNanos = System.nanoTime();
            interruption.request(signal.toString());
            progress.accept(signal + ": healing the faults and checking the history; a second signal only cleans up");
        } else if (System.nanoTime() - firstNanos > ECHO_NANOS) {
            progress.accept(signal + ": cleaning up without a check");
            close();
            try {
                signalType().getMethod("raise", signalType()).invoke(null, signal);
            } catch (ReflectiveOperationException e) {
                throw new IllegalStateException("cannot pass " + signal + " on to the JVM", e);
            }
        }
    }

    @Override
    public synchronized void close() {
        try {
            for (Map.Entry<Object, Object> previous : previousHandlers.entrySet()) {
                setHandler(previous.getKey(), previous.getValue());
            }
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("cannot restore the JVM's signal handlers", e);
        }
    }

    /** Returns the previous handler. */
    private static Object setHandler(Object signal, Object handler) throws ReflectiveOperationException {
        return signalType().getMethod("handle", signalType(), handlerType()).invoke(null, signal, handler);
    }

    private static Class<?> signalType() throws ClassNotFoundException {
        return Class.forName("sun.misc.Signal");
    }

    private static Class<?> handlerType() throws ClassNotFoundException {
        return Class.forName("sun.misc.SignalHandler");
    }
}
