package dev.balsa.broker.server;

import dev.balsa.log.io.FileIo;
import dev.balsa.log.io.NioFileIo;
import dev.balsa.raft.runtime.MonotonicClock;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.UUID;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * A broker's sources of time, randomness and I/O, which tests and the simulator replace.
 *
 * @param seeds thread-safe random seeds for election timeouts, jitter, hash keys and log ids
 * @param ids generates unique topic ids
 */
public record BrokerDependencies(
        MonotonicClock clock,
        InstantSource wallClock,
        LongSupplier seeds,
        FileIo files,
        Supplier<UUID> ids,
        BrokerPlatform platform) {
    /** Returns the production implementations. */
    public static BrokerDependencies system() {
        return new BrokerDependencies(
                System::nanoTime,
                InstantSource.system(),
                new SecureRandom()::nextLong,
                new NioFileIo(),
                UUID::randomUUID,
                new SystemPlatform());
    }

    public BrokerDependencies withFiles(FileIo fileIo) {
        return new BrokerDependencies(clock, wallClock, seeds, fileIo, ids, platform);
    }
}
