package dev.balsa.chaos.workload;

import com.google.protobuf.Any;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.rpc.ErrorInfo;
import dev.balsa.client.BalsaException;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.v1.PartitionError;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.StatusProto;
import java.util.Objects;

/**
 * The error of a failed call.
 *
 * @param isDefinite whether the request is known not to have taken effect, and never will
 * @param message the broker's explanation, which tells the causes of one reason apart; may be empty
 */
public record FailedCall(String reason, boolean isDefinite, String message) {
    FailedCall(String reason, boolean isDefinite) {
        this(reason, isDefinite, "");
    }

    public boolean is(ErrorReason other) {
        return reason.equals(other.name());
    }

    static FailedCall of(BalsaException error) {
        return new FailedCall(error.reason(), error.definitelyNotWritten());
    }

    public static FailedCall of(PartitionError error) {
        return new FailedCall(error.getReason(), error.getDefinitelyNotWritten(), error.getMessage());
    }

    public static FailedCall of(StatusRuntimeException failure) {
        com.google.rpc.Status status = StatusProto.fromThrowable(failure);
        if (status != null) {
            for (Any detail : status.getDetailsList()) {
                if (detail.is(ErrorInfo.class)) {
                    return of(detail, failure);
                }
            }
        }
        return new FailedCall(failure.getStatus().getCode().name(), false);
    }

    private static FailedCall of(Any detail, StatusRuntimeException failure) {
        try {
            ErrorInfo info = detail.unpack(ErrorInfo.class);
            return new FailedCall(
                    info.getReason(),
                    Boolean.parseBoolean(info.getMetadataOrDefault("definitely_not_written", "false")),
                    Objects.requireNonNullElse(failure.getStatus().getDescription(), ""));
        } catch (InvalidProtocolBufferException e) {
            return new FailedCall(failure.getStatus().getCode().name() + " without readable details", false);
        }
    }
}
