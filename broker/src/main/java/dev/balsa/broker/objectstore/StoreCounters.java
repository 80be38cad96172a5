package dev.balsa.broker.objectstore;

import dev.balsa.broker.objectstore.ObjectStoreStats.Outage;
import dev.balsa.log.io.ObjectStoreException;
import java.util.Optional;
import java.util.concurrent.atomic.LongAdder;

/** Collects {@link ObjectStoreStats}. A failure counts only against the kind of access that has failed. Thread-safe. */
final class StoreCounters {
    /** The kind of a request, which decides what its failure is reported as. */
    enum Access {
        READ,
        DELETE,
        /** Versions and locks, which the credentials need not allow. */
        OPTIONAL,
        /** Uploads and listings. */
        OTHER
    }

    final LongAdder requests = new LongAdder();
    final LongAdder bytesRead = new LongAdder();
    final LongAdder bytesWritten = new LongAdder();
    private final LongAdder errors = new LongAdder();
    private volatile Optional<Outage> readFailure = Optional.empty();
    private volatile Optional<Outage> otherFailure = Optional.empty();
    private volatile Optional<ObjectStoreStats.Rejection> rejectedDeletion = Optional.empty();

    void succeeded(Access access, String key) {
        if (access == Access.READ) {
            readFailure = Optional.empty();
        } else if (access == Access.DELETE) {
            // A policy can allow deletions in some folders only.
            rejectedDeletion =
                    rejectedDeletion.filter(rejection -> !rejection.probeKey().equals(ObjectKeys.probeBeside(key)));
        }
        if (access != Access.OPTIONAL) {
            otherFailure = Optional.empty();
        }
    }

    void failed(Access access, String key, ObjectStoreException cause) {
        String message = String.valueOf(cause.getMessage());
        boolean isRejected = cause.kind() == ObjectStoreException.Kind.MISCONFIGURED;
        if (isRejected && access == Access.DELETE) {
            rejectedDeletion = Optional.of(new ObjectStoreStats.Rejection(ObjectKeys.probeBeside(key), message));
        } else if (access == Access.READ) {
            errors.increment();
            readFailure = Optional.of(new Outage(message, /* affectsReads= */ true));
        } else if (!isRejected || access != Access.OPTIONAL) {
            errors.increment();
            otherFailure = Optional.of(new Outage(message, /* affectsReads= */ false));
        }
    }

    ObjectStoreStats stats() {

        return new ObjectStoreStats(
                requests.sum(),
                errors.sum(),
                bytesRead.sum(),
                bytesWritten.sum(),
                readFailure.or(() -> otherFailure),
                rejectedDeletion);
    }
}
