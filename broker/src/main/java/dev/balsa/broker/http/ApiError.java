package dev.balsa.broker.http;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import com.google.protobuf.Any;
import com.google.rpc.ErrorInfo;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.grpc.protocol.GrpcErrors;
import dev.balsa.common.error.ErrorReason;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.StatusProto;
import java.util.Base64;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import org.eclipse.jetty.http.HttpStatus;
import org.jspecify.annotations.Nullable;

/** The error of a call, in the terms of the Connect protocol. */
final class ApiError extends Exception {
    private static final int CLIENT_CLOSED_REQUEST_499 = 499;

    private final com.google.rpc.Status status;
    private final int httpStatus;

    private ApiError(com.google.rpc.Status status, int httpStatus) {
        super(status.getMessage(), null, false, false);
        this.status = status;
        this.httpStatus = httpStatus;
    }

    static ApiError of(Status status, @Nullable Metadata trailers) {
        return new ApiError(StatusProto.fromStatusAndTrailers(status, trailers), httpStatusOf(status.getCode()));
    }

    static ApiError of(Failure failure) {
        StatusRuntimeException error = GrpcErrors.toException(failure);
        return of(error.getStatus(), error.getTrailers());
    }

    static ApiError invalid(String message) {
        return of(Failure.of(ErrorReason.INVALID_REQUEST, message));
    }

    /** A request that is rejected for its HTTP method, path or headers. */
    static ApiError rejected(int httpStatus, Status.Code code, String message) {
        return new ApiError(
                invalid(message).status.toBuilder().setCode(code.value()).build(), httpStatus);
    }

    Status status() {
        return Status.fromCodeValue(status.getCode());
    }

    int httpStatus() {
        return httpStatus;
    }

    Optional<ErrorReason> reason() {
        return ErrorReason.named(info().getReason());
    }

    JsonObject toJson() {
        Status.Code code = status().getCode();
        var json = new JsonObject();
        json.addProperty(
                "code", code == Status.Code.CANCELLED ? "canceled" : code.name().toLowerCase(Locale.ROOT));
        json.addProperty("reason", info().getReason());
        json.addProperty("message", status.getMessage());
        var metadata = new JsonObject();
        info().getMetadataMap().forEach(metadata::addProperty);
        json.add("metadata", metadata);
        var details = new JsonArray();
        for (Any any : status.getDetailsList()) {
            var detail = new JsonObject();
            detail.addProperty(
                    "type", any.getTypeUrl().substring(any.getTypeUrl().lastIndexOf('/') + 1));
            detail.addProperty(
                    "value",
                    Base64.getEncoder()
                            .withoutPadding()
                            .encodeToString(any.getValue().toByteArray()));
            details.add(detail);
        }
        json.add("details", details);
        return json;
    }

    private ErrorInfo info() {
        return Objects.requireNonNullElse(
                GrpcErrors.errorInfo(StatusProto.toStatusRuntimeException(status)), ErrorInfo.getDefaultInstance());
    }

    private static int httpStatusOf(Status.Code code) {
        return switch (code) {
            case INVALID_ARGUMENT, FAILED_PRECONDITION, OUT_OF_RANGE -> HttpStatus.BAD_REQUEST_400;
            case UNAUTHENTICATED -> HttpStatus.UNAUTHORIZED_401;
            case PERMISSION_DENIED -> HttpStatus.FORBIDDEN_403;
            case NOT_FOUND -> HttpStatus.NOT_FOUND_404;
            case ALREADY_EXISTS, ABORTED -> HttpStatus.CONFLICT_409;
            case RESOURCE_EXHAUSTED -> HttpStatus.TOO_MANY_REQUESTS_429;
            case CANCELLED -> CLIENT_CLOSED_REQUEST_499;
            case UNIMPLEMENTED -> HttpStatus.NOT_IMPLEMENTED_501;
            case UNAVAILABLE -> HttpStatus.SERVICE_UNAVAILABLE_503;
            case DEADLINE_EXCEEDED -> HttpStatus.GATEWAY_TIMEOUT_504;
            case OK, UNKNOWN, INTERNAL, DATA_LOSS -> HttpStatus.INTERNAL_SERVER_ERROR_500;
        };
    }
}
