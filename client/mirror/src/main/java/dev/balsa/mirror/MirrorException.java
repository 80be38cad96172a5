package dev.balsa.mirror;

import dev.balsa.client.net.BrokerFailure;
import dev.balsa.proto.v1.PartitionError;
import dev.balsa.proto.v1.Reason;

/** A failure of the source, of the copy or of a whole mirror. The message names the side and the cause. */
public final class MirrorException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** The class of the error, which decides whether the mirror retries. */
    public enum Kind {
        /** A retry. */
        UNAVAILABLE,
        /** Other credentials or TLS settings. */
        AUTHENTICATION,
        /** An operator, who for example grants a right. */
        REJECTED
    }

    private final Kind kind;
    private final Reason reason;

    public MirrorException(Kind kind, String message) {
        this(kind, Reason.REASON_UNSPECIFIED, message);
    }

    private MirrorException(Kind kind, Reason reason, String message) {
        super(message, null, false, false);
        this.kind = kind;
        this.reason = reason;
    }

    static MirrorException unavailable(String message) {
        return new MirrorException(Kind.UNAVAILABLE, message);
    }

    static MirrorException ofCopy(PartitionError error) {
        return ofCopy(BrokerFailure.of(error));
    }

    static MirrorException ofCopy(BrokerFailure failure) {
        // gRPC rejects such a request before the broker sees it, with a code that otherwise means overload.
        if (failure.isTransport() && failure.message().contains("exceeds maximum size")) {
            return new MirrorException(
                    Kind.REJECTED,
                    Reason.REASON_RECORD_TOO_LARGE,
                    failure.message() + "; for up to 64 MiB, give the copy's brokers 1 GiB of heap");
        }
        boolean isTransient = failure.isRetriable()
                || failure.reason() == Reason.REASON_TOO_FEW_BROKERS
                || failure.reason() == Reason.REASON_OFFSET_OUT_OF_RANGE;
        Kind kind = failure.isAuthentication() ? Kind.AUTHENTICATION : isTransient ? Kind.UNAVAILABLE : Kind.REJECTED;
        return new MirrorException(kind, failure.reason(), failure.reasonName() + " on the copy: " + failure.message());
    }

    public Kind kind() {
        return kind;
    }

    /** Returns the reason that a broker of the copy gave, if any. */
    Reason reason() {
        return reason;
    }

    @Override
    public String getMessage() {
        return String.valueOf(super.getMessage());
    }
}
