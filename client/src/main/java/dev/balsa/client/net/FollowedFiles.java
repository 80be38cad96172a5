package dev.balsa.client.net;

import dev.balsa.common.tls.Reloadable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Supplies a value from files, which it checks for changes when asked, since clients have no timer thread. Thread-safe.
 */
final class FollowedFiles<T> implements Supplier<T> {
    private static final Logger LOG = LoggerFactory.getLogger(FollowedFiles.class);
    private static final long CHECK_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final Reloadable<T> value;
    private final AtomicLong checkedAtNanos = new AtomicLong(System.nanoTime());
    private volatile String lastProblem = "";

    FollowedFiles(List<Path> files, Reloadable.Loader<T> loader) throws IOException {
        value = new Reloadable<>(files, loader);
    }

    @Override
    public T get() {
        long nowNanos = System.nanoTime();
        long lastNanos = checkedAtNanos.get();
        if (nowNanos - lastNanos >= CHECK_INTERVAL_NANOS && checkedAtNanos.compareAndSet(lastNanos, nowNanos)) {
            try {
                value.reload();
                lastProblem = "";
            } catch (IOException e) {
                String problem = String.valueOf(e.getMessage());
                if (!problem.equals(lastProblem)) {
                    LOG.warn("Keeping the previous credentials, since the changed files are unusable: {}", problem);
                }
                lastProblem = problem;
            }
        }
        return value.get();
    }
}
