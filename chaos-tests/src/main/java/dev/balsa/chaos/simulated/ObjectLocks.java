package dev.balsa.chaos.simulated;

import dev.balsa.chaos.coverage.Invariant;
import dev.balsa.log.io.ObjectStore;
import dev.balsa.proto.internal.v1.BackupManifest;
import dev.balsa.proto.v1.BackupProtection;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/** The Object Lock of a simulated bucket. Its clock is fast, so that the locks in one run differ by days. */
final class ObjectLocks {

    private static final long SPEED = 7_200;

    private final Instant start;
    private final LongSupplier nowMs;
    private final Map<String, ObjectStore.Lock> locks = new HashMap<>();
    private Duration retention = Duration.ZERO;
    private boolean isCompliance;

    ObjectLocks(Instant start, LongSupplier nowMs) {
        this.start = start;
        this.nowMs = nowMs;
    }

    Duration retention() {
        return retention;
    }

    void setDefault(Duration next, boolean isComplianceMode) {
        retention = next;
        isCompliance = isComplianceMode;
    }

    Optional<ObjectStore.Lock> of(String key) {
        return Optional.ofNullable(locks.get(key));
    }

    void onUpload(String key) {
        if (retention.isPositive()) {
            keepLonger(
                    key,
                    new ObjectStore.Lock(
                            start.plusMillis(SPEED * nowMs.getAsLong()).plus(retention), isCompliance));
        }
    }

    void extend(String key, ObjectStore.Lock lock) {
        if (of(key).filter(current -> current.isCompliance() != lock.isCompliance())
                .isPresent()) {
            throw Invariant.BACKUP_OBJECTS.violation("The mode of the lock of " + key + " cannot be changed");
        }
        keepLonger(key, lock);
    }

    /** Fails the run unless the objects are locked for as long as the manifest says. */
    void check(BackupManifest manifest, Stream<String> keys) {
        BackupProtection protection = manifest.getProtection();
        if (retention.isZero() || protection.getUnknown()) {
            return;
        }
        Instant promised = Instant.ofEpochMilli(protection.getUntilMs());
        keys.filter(key -> until(key).isBefore(promised)).findFirst().ifPresent(key -> {
            throw Invariant.BACKUP_OBJECTS.violation(key + " is locked until " + until(key) + ", not " + promised);
        });
        if (protection.getUntilMs() == 0 && !protection.getIncomplete()) {
            throw Invariant.BACKUP_OBJECTS.violation(
                    manifest.getBackup().getBackupId() + " has objects without a lock");
        }
    }

    private Instant until(String key) {
        return of(key).map(ObjectStore.Lock::until).orElse(Instant.EPOCH);
    }

    /** A version that is overwritten keeps its lock. */
    private void keepLonger(String key, ObjectStore.Lock lock) {
        locks.put(key, new ObjectStore.Lock(Collections.max(List.of(until(key), lock.until())), lock.isCompliance()));
    }
}
