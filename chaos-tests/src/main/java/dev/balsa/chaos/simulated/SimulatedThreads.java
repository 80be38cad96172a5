package dev.balsa.chaos.simulated;

import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.log.compaction.PrefixStore;
import dev.balsa.log.crash.PowerCutException;
import dev.balsa.log.store.DirectoryStore;
import dev.balsa.log.store.JournaledLogStore;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.lang.reflect.Modifier;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The worker threads of a broker process. A task can pause at any file operation. Time then passes on its stack, so the
 * event loop, the network and the other machines see what the task has done so far.
 *
 * <p>Most workers wait while another one of their process pauses, since a blocking call of a log store runs the steps
 * of the store's threads itself.
 */
final class SimulatedThreads {
    /** Runs the tasks of one worker. */
    interface Worker {
        void in(long delayUs, Runnable task);
    }

    /** Workers that never wait: pools of several threads, and threads that use no files. */
    private static final Set<String> INDEPENDENT = Set.of(
            "balsa-call-",
            "balsa-cold-read-",
            "balsa-cold-read-backlog-",
            "balsa-peers",
            "balsa-response-",
            "balsa-validation-");

    /** Classes whose locks neither the event loop nor an independent worker takes. */
    private static final Set<String> WORKER_LOCKS = Set.of(
            PrefixStore.class.getName(),
            JournaledLogStore.class.getName(),
            DirectoryStore.class.getName(),
            "dev.balsa.log.segment.SegmentOutput");

    /** An event loop sees its ticks only after an event of its process. */
    private static final long LOOP_INTERVAL_US = 10_000;

    private static final class Task {
        final String worker;
        final Runnable work;
        long pausedUs;
        boolean isAbandoned;

        /** What has ended the run during a pause. Broker code must not get to handle it. */
        @Nullable
        Throwable violation;

        Task(String worker, Runnable work) {
            this.worker = worker;
            this.work = work;
        }

        boolean isIndependent() {
            return INDEPENDENT.contains(worker);
        }
    }

    private final SimulatedWorld world;
    private final SimulatedProcess process;
    private final Deque<Task> waiting = new ArrayDeque<>();
    private @Nullable Task running;
    private @Nullable Task paused;
    private boolean mayPause = true;

    SimulatedThreads(SimulatedWorld world, SimulatedProcess process) {
        this.world = world;
        this.process = process;
    }

    Worker worker(String name) {
        return (delayUs, work) -> process.in(name, delayUs, () -> onDue(new Task(name, work)));
    }

    /** Ends pausing, and runs an event once no task is paused. */
    void finishPauses(Runnable then) {
        mayPause = false;
        process.in(paused == null ? 0 : LOOP_INTERVAL_US, paused == null ? then : () -> finishPauses(then));
    }

    private void onDue(Task task) {
        if (task.isIndependent()) {
            run(task);
        } else {
            waiting.add(task);
            runNext();
        }
    }

    private void runNext() {
        if (!waiting.isEmpty() && (paused == null || paused.isIndependent())) {
            run(waiting.remove());
            if (!waiting.isEmpty()) {
                process.in(0, this::runNext);
            }
        }
    }

    private void run(Task task) {
        running = task;
        try {
            task.work.run();
        } catch (RuntimeException | Error e) {
            if (!task.isAbandoned) {
                throw e;
            }
        } finally {
            running = null;
        }
        if (task.violation instanceof Error error) {
            throw error;
        }
        if (task.violation instanceof RuntimeException exception) {
            throw exception;
        }
    }

    /** @throws PowerCutException if the process has ended during a pause of the calling task */
    void atFileOperation(String operation, Path file) {
        Task task = running;
        if (task == null) {
            return;
        }
        if (!task.isAbandoned && mayPause && world.pauses().mayPause()) {
            String name = String.valueOf(file.getFileName());
            String kind = operation + name.substring(name.contains(".") ? name.indexOf('.') : name.length());
            long pauseUs =
                    world.pauses().pauseUs(new WorkerPauses.Point(process.host(), task.worker, kind), task.pausedUs);
            if (pauseUs > 0 && !holdsSharedLock(task)) {
                world.trace()
                        .record(
                                process.host(),
                                "worker",
                                pauseUs,
                                task.worker + " pauses at " + operation + " " + file);
                world.pauses().during(() -> pause(task, pauseUs));
            }
        }
        if (task.isAbandoned) {
            throw new PowerCutException("the process has ended");
        }
    }

    private void pause(Task task, long pauseUs) {
        world.coverage().count(Coverage.Event.WORKER_PAUSES);
        task.pausedUs += pauseUs;
        running = null;
        paused = task;
        try {
            for (long delayUs = 0; delayUs < pauseUs; delayUs += LOOP_INTERVAL_US) {
                process.in(delayUs, () -> {});
            }
            world.queue().runUntil(world.queue().nowUs() + pauseUs);
        } catch (RuntimeException | Error e) {
            task.violation = e;
        }
        paused = null;
        running = task;
        task.isAbandoned = task.violation != null || process.isDead();
    }

    /**
     * On a real machine, such a lock would block the code that runs during the pause. Here that code would reenter it.
     */
    private static boolean holdsSharedLock(Task task) {
        return lockingClasses().anyMatch(name -> task.isIndependent() || !WORKER_LOCKS.contains(name));
    }

    /**
     * Returns the classes whose code has taken the monitors that this thread holds. The JVM omits a monitor from its
     * list if the JIT compiler has eliminated the lock. Synchronized methods are therefore found on the stack too, or
     * the execution of a seed would depend on what has been compiled.
     */
    private static Stream<String> lockingClasses() {
        long[] self = {Thread.currentThread().threadId()};
        ThreadInfo thread = ManagementFactory.getThreadMXBean()
                .getThreadInfo(self, /* lockedMonitors= */ true, /* lockedSynchronizers= */ false)[0];
        List<String> methods = StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE)
                .walk(frames -> frames.filter(SimulatedThreads::isSynchronized)
                        .map(StackWalker.StackFrame::getClassName)
                        .toList());
        return Stream.concat(
                Stream.of(thread.getLockedMonitors())
                        .map(lock -> lock.getLockedStackFrame().getClassName()),
                methods.stream());
    }

    private static boolean isSynchronized(StackWalker.StackFrame frame) {
        return Stream.of(frame.getDeclaringClass().getDeclaredMethods())
                .anyMatch(method -> Modifier.isSynchronized(method.getModifiers())
                        && method.getName().equals(frame.getMethodName())
                        && Arrays.equals(
                                method.getParameterTypes(),
                                frame.getMethodType().parameterArray()));
    }
}
