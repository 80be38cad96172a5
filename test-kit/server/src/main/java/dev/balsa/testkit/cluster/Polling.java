package dev.balsa.testkit.cluster;

import dev.balsa.testkit.json.ControlException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Waits for conditions that nothing signals. */
public final class Polling {
    private static final long MIN_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(5);
    private static final long MAX_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private Polling() {}

    /**
     * Repeats an attempt until it returns a value.
     *
     * @param onTimeout the error after the last attempt
     */
    public static <T> T until(Duration timeout, Supplier<Optional<T>> attempt, Supplier<ControlException> onTimeout) {
        return within(timeout, attempt).orElseThrow(onTimeout);
    }

    /** Waits for a condition, or fails with {@code TIMEOUT} and the message. */
    public static void await(Duration timeout, BooleanSupplier condition, Supplier<String> message) {
        if (!holdsWithin(timeout, condition)) {
            throw timeout(timeout, message.get());
        }
    }

    public static boolean holdsWithin(Duration timeout, BooleanSupplier condition) {
        return within(timeout, () -> Optional.of(condition.getAsBoolean()).filter(holds -> holds))
                .isPresent();
    }

    public static ControlException timeout(Duration timeout, String message) {
        return new ControlException(ControlException.Code.TIMEOUT, "after " + timeout.toMillis() + " ms, " + message);
    }

    /** Repeats an attempt until it returns a value or the time is up. */
    public static <T> Optional<T> within(Duration timeout, Supplier<Optional<T>> attempt) {
        long deadlineNanos = System.nanoTime() + timeout.toNanos();
        for (long pauseNanos = MIN_PAUSE_NANOS; ; pauseNanos = Math.min(MAX_PAUSE_NANOS, pauseNanos * 5 / 4)) {
            Optional<T> result = attempt.get();
            if (result.isPresent()
                    || System.nanoTime() - deadlineNanos >= 0
                    || Thread.currentThread().isInterrupted()) {
                return result;
            }
            LockSupport.parkNanos(pauseNanos);
        }
    }

    /** Runs an action on all items at once and waits for all of them. Throws the first failure. */
    public static <T> void onAll(Collection<T> items, Consumer<T> action) {
        List<CompletableFuture<Void>> runs = items.stream()
                .map(item -> CompletableFuture.runAsync(() -> action.accept(item), Thread::startVirtualThread))
                .toList();
        try {
            CompletableFuture.allOf(runs.toArray(CompletableFuture[]::new)).join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof RuntimeException cause ? cause : e;
        }
    }
}
