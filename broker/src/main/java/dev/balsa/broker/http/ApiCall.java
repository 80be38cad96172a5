package dev.balsa.broker.http;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.MethodDescriptor;
import dev.balsa.broker.api.memory.HttpBudget;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.grpc.LocalCall;
import dev.balsa.broker.http.json.RecordFormats;
import dev.balsa.broker.http.json.RequestParser;
import dev.balsa.broker.limit.Holder;
import dev.balsa.broker.security.access.Principal;
import dev.balsa.common.error.ErrorReason;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.grpc.Status;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.eclipse.jetty.http.HttpException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs one call from its login to its last response. It holds a thread only for a step that computes: the login, the
 * network, the service and the timers each trigger the next step, and the steps run one at a time.
 */
final class ApiCall {
    private static final Logger LOG = LoggerFactory.getLogger(ApiCall.class);
    private static final Duration LOGIN_TIMEOUT = Duration.ofSeconds(8);

    /** A call that takes longer counts as waiting, whatever its method and its request say. */
    private static final Duration SLOW = Duration.ofSeconds(3);

    private static final int SMALL_BODY_BYTES = 16 << 10;

    /** Parsing holds a string as characters in a growing buffer, and copies it once more for each level. */
    private static final int PARSING_FACTOR = 5;

    /** The API method and the framing that the request line and the headers select. */
    record Route(BrokerAccess broker, MethodDescriptor method, Framing framing) {}

    private enum Phase {
        /** The service has not seen the request. */
        STARTING,
        SERVING,
        /** The outcome is known, and is being sent. */
        ENDING,
        CLOSED
    }

    private interface Step {
        void run() throws ApiError, FailureException, IOException;
    }

    private final BrokerAccess broker;
    private final MethodDescriptor method;
    private final Framing framing;
    private final Exchange exchange;
    private final ApiRequest input;
    private final ApiResponse output;
    private final CallThreads threads;
    private final Executor steps;
    private final Consumer<ApiCall> onClosed;
    private final LocalCall call;
    private final long startNanos = System.nanoTime();

    /** The responses that are not being written yet. A stream has at most a few, since it waits for each write. */
    private final Queue<ByteString> replies = new ArrayDeque<>(1);

    private Phase phase = Phase.STARTING;
    private RecordFormats formats = RecordFormats.CANONICAL;
    private Context.@Nullable CancellableContext context;
    private Status outcome = Status.CANCELLED;
    private @Nullable Runnable ending;
    private @Nullable Principal principal;
    /** Absent before the login. The connection then counts as idle, and is closed when its room is needed. */
    private HttpBudget.@Nullable Call permit;

    private boolean isWriting;
    private boolean isInMessage;
    private volatile boolean isWaiting;

    ApiCall(Route route, Exchange exchange, HttpBudget budget, CallThreads threads, Consumer<ApiCall> onClosed) {
        broker = route.broker();
        method = route.method();
        framing = route.framing();
        this.exchange = exchange;
        this.threads = threads;
        this.onClosed = onClosed;
        input = new ApiRequest(exchange.request());
        output = new ApiResponse(exchange.response(), framing, budget);
        call = broker.services()
                .open(method, exchange.address(), () -> abort(new IOException("evicted")), this::onEvent);
        call.memory().setHolder(Holder.beforeLogin(HttpLogins.host(exchange.request())));
        steps = threads.newSequence(call.memory());
    }

    /** Must be called by the thread that handles the request. */
    void start() {
        exchange.takeOver(this::abort);
        call.memory().onEviction((reason, isRepeated) -> submit(() -> evict(reason.toException(), isRepeated)));
        submit(this::logIn);
    }

    /** Enforces the timeouts. Call it a few times per second, from any thread. */
    void check(long nowNanos) {
        if (exchange.hasStalled(nowNanos)) {
            abort(new IOException("the client has stalled"));
        } else if (broker.services().isShutDown()) {
            submit(() -> {
                throw new FailureException(
                        ErrorReason.LEADERSHIP_LOST,
                        "this broker is stopping, and the outcome is unknown; use another one");
            });
        } else if (!isWaiting && nowNanos - startNanos > SLOW.toNanos()) {
            submit(this::countAsWaiting);
        }
    }

    private void countAsWaiting() throws FailureException {
        try {
            if (permit != null) {
                permit.allowSlow();
            }
        } catch (FailureException e) {
            evict(e, false);
        }
    }

    private void evict(FailureException reason, boolean isRepeated) throws FailureException {
        if (isRepeated || phase == Phase.ENDING || isWriting || exchange.isReading()) {
            // The client is the slow one, and would hold the room until it has taken the error.
            close(reason);
        }
        throw phase == Phase.STARTING
                ? reason
                : reason.failure().withOutcomeUnknown().toException();
    }

    private void abort(Throwable cause) {
        submit(() -> close(cause));
    }

    private void submit(Step step) {
        steps.execute(() -> run(step));
    }

    private void run(Step step) {
        if (phase == Phase.CLOSED) {
            return;
        }
        try {
            step.run();
        } catch (ApiError e) {
            run(() -> fail(e));
        } catch (FailureException e) {
            run(() -> fail(ApiError.of(e.failure())));
        } catch (IOException | RuntimeException e) {
            // Jetty reports a malformed body as an unchecked HttpException.
            if (e instanceof RuntimeException
                    && !(e instanceof HttpException)
                    && !threads.workers().isShutdown()) {
                LOG.error("Failed to serve an HTTP call", e);
            }
            close(e);
        }
    }

    /** Continues with the result, unless the call has failed meanwhile. */
    private <T> void whenDone(CompletableFuture<T> future, Continuation<T> next) {
        var _ = future.whenComplete((result, thrown) -> submit(() -> {
            if (phase != Phase.STARTING) {
                return;
            }
            if (thrown != null) {
                throw Futures.failure(thrown).toException();
            }
            next.accept(result);
        }));
    }

    private interface Continuation<T> {
        void accept(T result) throws ApiError, FailureException, IOException;
    }

    private void logIn() throws ApiError {
        Deadline deadline = input.deadline();
        formats = input.formats();
        Context.CancellableContext cancellable = deadline == null
                ? Context.ROOT.withCancellation()
                : Context.ROOT.withDeadline(deadline, threads.timer());
        context = cancellable;
        if (deadline != null) {
            cancellable.addListener(_ -> submit(ApiCall::exceedDeadline), Runnable::run);
        }
        whenDone(broker.logins().logIn(exchange.request(), LOGIN_TIMEOUT), user -> {
            principal = user;
            Holder holder = broker.services().holder(user, input.origin(), method);
            permit = BudgetedConnector.chargeOf(exchange.request()).openCall(holder, call.memory()::evict);
            call.memory().setHolder(holder);
            input.checkHeaders(framing);
            read(input.origin().addTo(cancellable, user));
        });
    }

    private static void exceedDeadline() throws FailureException {
        throw new FailureException(
                ErrorReason.COMMIT_TIMEOUT, "the call has exceeded its Connect-Timeout-Ms; the outcome is unknown");
    }

    private void read(Context caller) throws ApiError, FailureException, IOException {
        if (!input.read(call.memory())) {
            exchange.awaitInput(() -> submit(() -> {
                if (phase == Phase.STARTING) {
                    read(caller);
                } else {
                    flush();
                }
            }));
            return;
        }
        call.received();
        ByteString body = input.takeMessage(framing);
        if (!framing.isJson()) {
            serve(caller, body);
        } else if (body.size() <= SMALL_BODY_BYTES) {
            serve(caller, RequestParser.parse(method.getInputType(), body));
        } else {
            var parsed = new CompletableFuture<ByteString>();
            whenDone(parsed, message -> serve(caller, message));
            threads.largeBodies().forCall(call.memory()).execute(() -> parseLarge(body, parsed));
        }
    }

    /** Runs outside the steps. Fails at once if the call has been closed, since its account then admits nothing. */
    private void parseLarge(ByteString body, CompletableFuture<ByteString> parsed) {
        long workBytes = (long) PARSING_FACTOR * body.size();
        try {
            ApiRequest.reserve(call.memory(), workBytes);
            ByteString message;
            try {
                message = RequestParser.parse(method.getInputType(), body);
            } finally {
                call.memory().release(workBytes);
            }
            parsed.complete(message);
        } catch (FailureException | RuntimeException e) {
            parsed.completeExceptionally(e);
        }
    }

    private void serve(Context caller, ByteString message) throws FailureException {
        if (WaitingCalls.asksToWait(method, message)) {
            Objects.requireNonNull(permit).allowWaiting();
            isWaiting = true;
        }
        if (!exchange.watchConnection()) {
            return;
        }
        phase = Phase.SERVING;
        // The service charges the decoded request instead.
        input.release(call.memory());
        call.start(caller, message);
    }

    private void onEvent(LocalCall.Event event) {
        submit(() -> {
            if (phase != Phase.SERVING) {
                return;
            }
            switch (event) {
                case LocalCall.Reply(ByteString message) -> {
                    checkToken();
                    replies.add(message);
                }
                case LocalCall.End(Status status, Metadata trailers) -> {
                    if (!status.isOk()) {
                        throw ApiError.of(status, trailers);
                    }
                    end(Status.OK, output::complete);
                }
            }
            flush();
        });
    }

    private void checkToken() throws FailureException {
        if (framing.isStream()
                && principal != null
                && principal.expiresAtMs() != Principal.NEVER
                && broker.authenticator().remainingMs(principal) <= 0) {
            throw new FailureException(
                    ErrorReason.CREDENTIALS_EXPIRED, "the token of this stream has expired; reopen it with a new one");
        }
    }

    private void fail(ApiError error) throws IOException {
        if (phase == Phase.ENDING) {
            return;
        }
        if (!framing.isStream()) {
            replies.clear();
        }
        // A receive that went on would lock records for a client that never gets them.
        call.cancel();
        end(error.status(), () -> {
            Optional<ErrorReason> reason = error.reason();
            OptionalInt rejection = reason.isPresent() && output.hasOpenStatus()
                    ? broker.rejectionStatus(
                            Failure.of(reason.get(), ""),
                            exchange.request(),
                            exchange.response().getHeaders())
                    : OptionalInt.empty();
            output.fail(error, rejection.orElse(error.httpStatus()));
        });
        flush();
    }

    /** @param addEnd adds the outcome to the output, after the remaining responses */
    private void end(Status status, Runnable addEnd) {
        phase = Phase.ENDING;
        outcome = status;
        ending = addEnd;
    }

    /** Starts the next write, if there is one and the client has taken the previous one. */
    private void flush() throws IOException {
        // The response of a unary call awaits the status, which could still be an error.
        if (isWriting || exchange.isReading() || (phase != Phase.ENDING && !framing.isStream())) {
            return;
        }
        if (!input.discard()) {
            exchange.awaitInput(() -> submit(this::flush));
            return;
        }
        if (!output.hasMore() && !replies.isEmpty()) {
            output.add(method.getOutputType(), replies.remove(), formats);
            isInMessage = true;
        }
        // An error after a response must find the status committed.
        if (ending != null && replies.isEmpty() && (outcome.isOk() || !output.hasMore())) {
            ending.run();
            ending = null;
        }
        boolean hasEnd = phase == Phase.ENDING && ending == null;
        if (hasEnd || output.hasMore()) {
            ByteBuffer piece = output.next();
            boolean isLast = hasEnd && !output.hasMore();
            isWriting = true;
            exchange.write(isLast, piece, () -> submit(isLast ? () -> close(null) : this::written));
        }
    }

    private void written() throws IOException {
        isWriting = false;
        if (isInMessage && !output.hasMore()) {
            isInMessage = false;
            output.releaseBuffer();
            if (phase == Phase.SERVING) {
                call.written();
            }
        }
        flush();
    }

    /** @param failure null if the whole response has been written */
    private void close(@Nullable Throwable failure) {
        if (phase == Phase.CLOSED) {
            return;
        }
        phase = Phase.CLOSED;
        try {
            call.close(outcome);
        } finally {
            if (context != null) {
                context.close();
            }
            output.releaseBuffer();
            if (permit != null) {
                permit.close();
            }
            onClosed.accept(this);
            exchange.close(failure);
        }
    }
}
