package dev.balsa.s3;

import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.S3Exception;

/**
 * Knows whether a bucket is versioned. Without the right to ask, it goes by the version ids in other responses.
 * Thread-safe.
 */
final class BucketVersioning {
    private static final long REFRESH_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** A bucket whose versioning is suspended counts as ON, because it keeps its versions and delete markers. */
    enum Status {
        ON,
        OFF,
        UNKNOWN
    }

    private record Response(Status status, long nanos) {}

    private final String bucket;
    private final AtomicReference<Status> observed = new AtomicReference<>(Status.UNKNOWN);
    private volatile @Nullable Response last;

    BucketVersioning(String bucket) {
        this.bucket = bucket;
    }

    /** Blocks. */
    Status status(S3Client s3) {
        Response response = last;
        if (response == null || System.nanoTime() - response.nanos > REFRESH_NANOS) {
            response = new Response(request(s3), System.nanoTime());
            last = response;
        }
        return response.status == Status.UNKNOWN ? Objects.requireNonNull(observed.get()) : response.status;
    }

    /** Takes the version id in a response about an existing object. One that predates the versioning has none. */
    void observe(@Nullable String versionId) {
        if (versionId == null || versionId.isEmpty() || versionId.equals("null")) {
            observed.compareAndSet(Status.UNKNOWN, Status.OFF);
        } else if (observed.getAndSet(Status.ON) != Status.ON) {
            last = null;
        }
    }

    private Status request(S3Client s3) {
        try {
            String status =
                    s3.getBucketVersioning(request -> request.bucket(bucket)).statusAsString();
            return "Enabled".equals(status) || "Suspended".equals(status) ? Status.ON : Status.OFF;
        } catch (S3Exception e) {
            if (S3Errors.isDenied(e)) {
                return Status.UNKNOWN;
            } else if (S3Errors.isUnsupported(e)) {
                return Status.OFF;
            }
            throw e;
        }
    }
}
