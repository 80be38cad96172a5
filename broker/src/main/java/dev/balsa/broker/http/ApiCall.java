package dev.balsa.broker.http;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.MethodDescriptor;
import dev.balsa.broker.api.memory.HttpCallBudget;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.grpc.LocalCall;
import dev.balsa.broker.http.json.RecordFormats;
import dev.balsa.broker.http.json.RequestParser;
import dev.balsa.broker.http.json.WireFields;
import dev.balsa.broker.security.access.Principal;
import dev.balsa.common.error.ErrorReason;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.grpc.Status;
import java.io.EOFException;
import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.io.IdleTimeout;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.BufferUtil;
import org.jspecify.annotations.Nullable;

/** Runs one call from its login to its last response, on a thread that may block. */
final class ApiCall {
    private static final Duration LOGIN_TIMEOUT = Duration.ofSeconds(8);
    private static final int MIN_COMPRESSED_BYTES = 4 << 10;
    private static final long CHECK_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final BrokerAccess broker;
    private final MethodDescriptor method;
    private final Framing framing;
    private final Request request;
    private final Response response;
    private final ScheduledExecutorService deadlines;
    private final EndPoint socket;
    private final ApiRequest input;
    private final ApiResponse output;
    private boolean hasDroppedInput;

    ApiCall(
            BrokerAccess broker,
            MethodDescriptor method,
            Framing framing,
            Request request,
            Response response,
            ScheduledExecutorService deadlines) {
        this.broker = broker;
        this.method = method;
        this.framing = framing;
        this.request = request;
        this.response = response;
        this.deadlines = deadlines;
        socket = request.getConnectionMetaData().getConnection().getEndPoint();
        input = new ApiRequest(request);
        output = new ApiResponse(response, framing);
    }

    /** @throws IOException if the client has disconnected or stalled */
    void run() throws IOException, InterruptedException {
        try {
            serve();
            output.complete();
        } catch (ApiError error) {
            input.discard();
            Optional<ErrorReason> reason = error.reason();
            OptionalInt rejection = reason.isPresent() && output.hasOpenStatus()
                    ? broker.rejectionStatus(Failure.of(reason.get(), ""), request, response.getHeaders())
                    : OptionalInt.empty();
            output.fail(error, rejection.orElse(error.httpStatus()));
        }
        if (hasDroppedInput) {
            socket.close();
        }
    }

    private void serve() throws ApiError, IOException, InterruptedException {
        Deadline deadline = input.deadline();
        RecordFormats formats = input.formats();
        try (Context.CancellableContext context =
                deadline == null ? Context.ROOT.withCancellation() : Context.ROOT.withDeadline(deadline, deadlines)) {
            LocalCall call =
                    broker.services().open(method, String.valueOf(socket.getRemoteSocketAddress()), socket::close);
            Status outcome = Status.CANCELLED;
            try {
                admitAndRelay(call, context, formats);
                outcome = Status.OK;
            } catch (ApiError e) {
                outcome = e.status();
                throw e;
            } finally {
                call.close(outcome);
            }
        }
    }

    private void admitAndRelay(LocalCall call, Context context, RecordFormats formats)
            throws ApiError, IOException, InterruptedException {
        try {
            Principal principal = HttpLogins.authenticate(broker.authenticator(), request, LOGIN_TIMEOUT);
            try (HttpCallBudget.Permit permit = broker.calls().acquire()) {
                start(call, input.origin().addTo(context, principal), permit);
                if (framing.isStream()) {
                    stream(call, context, principal, formats);
                } else {
                    ByteString reply = Objects.requireNonNull(next(call, context), "a unary call has a response");
                    // Awaits the status, which could still be an error.
                    next(call, context);
                    if (shouldCompress(reply)) {
                        output.sendCompressed(method.getOutputType(), reply, formats);
                    } else {
                        output.send(method.getOutputType(), reply, formats);
                    }
                }
            }
        } catch (FailureException e) {
            throw ApiError.of(e.failure());
        }
    }

    /** The console polls these responses, which have megabytes of repetitive JSON with thousands of partitions. */
    private boolean shouldCompress(ByteString reply) {
        return method.getService().getName().equals("ClusterService")
                && reply.size() >= MIN_COMPRESSED_BYTES
                && request.getHeaders()
                        .getQualityCSV(HttpHeader.ACCEPT_ENCODING)
                        .contains("gzip");
    }

    private void start(LocalCall call, Context caller, HttpCallBudget.Permit permit)
            throws ApiError, FailureException, IOException {
        ByteString body = input.read(framing, call.memory());
        call.received();
        permit.decode(body.size(), () -> {
            ByteString message = framing.isJson() ? RequestParser.parse(method.getInputType(), body) : body;
            if (framing.isStream() || isLongPoll(message)) {
                permit.allowWaiting();
            }
            // The service charges the decoded request instead.
            call.memory().release(input.readBytes());
            call.start(caller, message);
        });
    }

    private boolean isLongPoll(ByteString message) {
        try {
            return WireFields.isNonZero(method.getInputType(), message, "max_wait_ms");
        } catch (IOException malformed) {
            // The service rejects it at once.
            return false;
        }
    }

    private void stream(LocalCall call, Context context, Principal principal, RecordFormats formats)
            throws ApiError, IOException, InterruptedException {
        while (sendNext(call, context, principal, formats)) {
            call.written();
        }
    }

    private boolean sendNext(LocalCall call, Context context, Principal principal, RecordFormats formats)
            throws ApiError, IOException, InterruptedException {
        ByteString reply = next(call, context);
        if (reply == null) {
            return false;
        }
        if (principal.expiresAtMs() != Principal.NEVER && broker.authenticator().remainingMs(principal) <= 0) {
            throw ApiError.of(Failure.of(
                    ErrorReason.CREDENTIALS_EXPIRED, "the token of this stream has expired; reopen it with a new one"));
        }
        output.send(method.getOutputType(), reply, formats);
        return true;
    }

    /** Waits for the next response. Returns null once the call has succeeded. */
    private @Nullable ByteString next(LocalCall call, Context context)
            throws ApiError, IOException, InterruptedException {
        Deadline deadline = context.getDeadline();
        while (deadline == null || !deadline.isExpired()) {
            long remainingNanos = deadline == null ? Long.MAX_VALUE : deadline.timeRemaining(TimeUnit.NANOSECONDS);
            switch (call.poll(Math.min(remainingNanos, CHECK_INTERVAL_NANOS))) {
                case LocalCall.Reply(ByteString message) -> {
                    return message;
                }
                case LocalCall.End(Status status, Metadata trailers) -> {
                    if (status.isOk()) {
                        return null;
                    }
                    throw ApiError.of(status, trailers);
                }
                case null -> checkBothEnds();
            }
        }
        throw ApiError.of(Failure.of(
                ErrorReason.COMMIT_TIMEOUT, "the call has exceeded its Connect-Timeout-Ms; the outcome is unknown"));
    }

    private void checkBothEnds() throws ApiError, IOException {
        if (broker.services().isShutDown()) {
            throw ApiError.of(Failure.of(
                    ErrorReason.LEADERSHIP_LOST,
                    "this broker is stopping, and the outcome is unknown; use another one"));
        }
        // Jetty does not read while it handles a request, so it would miss a disconnect. Any bytes belong to a
        // pipelined request, which the client must repeat once the connection has closed (RFC 9112, 9.3.2).
        int count = socket.fill(BufferUtil.allocate(1));
        if (count < 0) {
            throw new EOFException("the client has disconnected");
        }
        hasDroppedInput |= count > 0;
        // Otherwise the idle timeout could expire just as a long poll begins to write, and fail that write.
        if ((socket instanceof EndPoint.Wrapper tls ? tls.unwrap() : socket) instanceof IdleTimeout timeout) {
            timeout.notIdle();
        }
    }
}
