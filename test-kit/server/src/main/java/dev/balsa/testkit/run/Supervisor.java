package dev.balsa.testkit.run;

import dev.balsa.proto.v1.DescribeGroupResponse;
import dev.balsa.testkit.cluster.Groups;
import dev.balsa.testkit.cluster.Polling;
import dev.balsa.testkit.control.TestKit;
import dev.balsa.testkit.json.Arguments;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Starts and stops the instances of the program during one run, and restarts a service that has exited. It has no
 * thread, so every wait of a run goes through {@link #await}.
 */
final class Supervisor implements AutoCloseable {
    /** As in Kubernetes, between SIGTERM and SIGKILL. */
    static final Duration GRACE_PERIOD = Duration.ofSeconds(30);

    /** The exit code of a process that SIGTERM has ended. */
    private static final int TERMINATED = 143;

    private static final long RESTART_DELAY_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final TestKit kit;
    private final Settings settings;
    private final Workspace workspace;
    private final long deadlineNanos;
    private final List<Integer> exitCodes = new ArrayList<>();
    private final List<String> problems = new CopyOnWriteArrayList<>();
    private final List<String> notes = new CopyOnWriteArrayList<>();
    private Program first;
    private long startNanos;
    private @Nullable Program second;
    private @Nullable Long restartNanos;
    private OptionalInt secondExitCode = OptionalInt.empty();

    /** Starts the first instance. */
    Supervisor(TestKit kit, Settings settings, Workspace workspace, Duration timeout) {
        this.kit = kit;
        this.settings = settings;
        this.workspace = workspace;
        deadlineNanos = System.nanoTime() + timeout.toNanos();
        first = start(1);
    }

    private Program start(int instance) {
        startNanos = System.nanoTime();
        kit.evidence().onProcess(instance == 1 ? "starts" : "starts a second instance");
        return workspace.start(settings.command(), instance);
    }

    /** Waits for a condition. Returns false after the timeout, the run's deadline or the end of a job. */
    boolean await(Duration timeout, BooleanSupplier condition) {
        return Polling.within(timeout, () -> {
                    boolean isOver = !supervise() || isLate();
                    return condition.getAsBoolean()
                            ? Optional.of(true)
                            : Optional.of(false).filter(_ -> isOver);
                })
                .orElse(false);
    }

    /** Waits for a condition until the run's deadline or the end of a job. */
    boolean await(BooleanSupplier condition) {
        return await(Duration.ofNanos(deadlineNanos - System.nanoTime()), condition);
    }

    boolean isRunning() {
        return first.isRunning();
    }

    /** The time since an instance was last started. */
    Duration uptime() {
        return Duration.ofNanos(System.nanoTime() - startNanos);
    }

    boolean isLate() {
        return System.nanoTime() - deadlineNanos >= 0;
    }

    /** Returns false once a job has ended. */
    private boolean supervise() {
        if (second != null && !second.isRunning()) {
            secondExitCode = OptionalInt.of(second.exitCode());
            kit.evidence().onProcess("its second instance exits with code " + second.exitCode());
            second.kill();
            second = null;
        }
        if (!settings.isService()) {
            return first.isRunning();
        }
        if (restartNanos == null && !first.isRunning()) {
            exitCodes.add(first.exitCode());
            kit.evidence().onProcess("exits with code " + first.exitCode());
            first.kill();
            restartNanos = System.nanoTime() + RESTART_DELAY_NANOS;
        } else if (restartNanos != null && System.nanoTime() - restartNanos >= 0) {
            restart();
        }
        return true;
    }

    /** Starts the first instance again, after it has ended. */
    void restart() {
        // This spares the wait for the dead member's session. The members of two instances cannot be told apart.
        if (second == null) {
            var _ = expireSessions(kit.evidence()::onSessionsOfDeadProgram);
        }
        restartNanos = null;
        kit.evidence().activity().forgetReads();
        first = start(1);
    }

    /**
     * @param timeline gets a description before each group's members are removed
     * @return false if no group has a member
     */
    boolean expireSessions(Consumer<String> timeline) {
        boolean hasExpired = false;
        for (DescribeGroupResponse group : kit.groups().withMembers()) {
            timeline.accept(
                    "expire_session of " + Groups.members(group) + " in group " + Arguments.quoted(group.getGroup()));
            group.getMembersList().forEach(member -> kit.groups().expire(group.getGroup(), member.getMemberId()));
            hasExpired = true;
        }
        return hasExpired;
    }

    void kill() {
        kit.evidence().onKill();
        first.kill();
    }

    /** Stops the first instance gracefully. */
    void terminate() {
        terminate(first);
    }

    private void terminate(Program instance) {
        boolean wasRunning = instance.isRunning();
        if (wasRunning && !instance.terminate(GRACE_PERIOD)) {
            problems.add("still running " + GRACE_PERIOD.toSeconds() + " s after SIGTERM");
        } else if (wasRunning && instance.exitCode() != 0 && instance.exitCode() != TERMINATED) {
            notes.add("exit code " + instance.exitCode() + " after SIGTERM");
        }
        kit.evidence().onProcess("has exited with code " + instance.exitCode());
    }

    /** @param name STOP or CONT */
    void signal(String name) {
        first.signal(name);
    }

    void startSecond() {
        second = start(2);
    }

    /** Present if the second instance has exited by itself. It is not restarted, since it may need the first's port. */
    OptionalInt secondExitCode() {
        return secondExitCode;
    }

    /** Stops all instances of a service gracefully. */
    void stop() {
        kit.evidence().onProcess("gets SIGTERM at the end of the run");
        Polling.onAll(Stream.concat(Stream.of(first), Stream.ofNullable(second)).toList(), this::terminate);
    }

    /** The exit code of a job that has ended. */
    int exitCode() {
        return first.exitCode();
    }

    /** The exit codes with which a service has ended by itself. */
    List<Integer> exitCodes() {
        return List.copyOf(exitCodes);
    }

    List<String> problems() {
        return problems.stream().distinct().toList();
    }

    /** Events that are worth showing, but fail no run. */
    List<String> notes() {
        return notes.stream().distinct().toList();
    }

    @Override
    public void close() {
        first.kill();
        if (second != null) {
            second.kill();
        }
    }
}
