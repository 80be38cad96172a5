package dev.balsa.broker.server;

import dev.balsa.log.io.FileIo;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Checks whether a fatal error came from the disk. The first component to touch a failed disk need not be the journal
 * or the state database, which record such failures themselves.
 */
final class DiskProbe {
    private DiskProbe() {}

    /** Returns the error of the first directory that cannot be synced within the timeout, or null if all can. */
    static @Nullable String failure(FileIo files, List<Path> directories, Duration timeout) {
        for (Path directory : directories) {
            CompletableFuture<Optional<String>> error = new CompletableFuture<>();
            Thread.ofPlatform().name("balsa-disk-probe").daemon().start(() -> {
                try {
                    files.syncDirectory(directory);
                    error.complete(Optional.empty());
                } catch (IOException e) {
                    error.complete(Optional.of(e.toString()));
                }
            });
            Optional<String> result = error.completeOnTimeout(
                            Optional.of("no response within " + timeout.toMillis() + " ms"),
                            timeout.toMillis(),
                            TimeUnit.MILLISECONDS)
                    .join();
            if (result.isPresent()) {
                return directory + " cannot be synced: " + result.get();
            }
        }
        return null;
    }
}
