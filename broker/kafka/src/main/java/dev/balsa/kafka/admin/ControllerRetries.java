package dev.balsa.kafka.admin;

import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.kafka.protocol.KafkaErrors;
import dev.balsa.kafka.protocol.KafkaRequest;
import java.nio.ByteBuffer;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.message.AddRaftVoterRequestData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.ListPartitionReassignmentsRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.types.Struct;
import org.jspecify.annotations.Nullable;

/**
 * Holds a request back while there is no active controller, since many clients do not retry admin requests. A change
 * whose outcome is unknown is never repeated: the second attempt could fail because the first one succeeded.
 */
final class ControllerRetries<R extends ApiMessage> {
    private static final long BACKOFF_MS = 200;

    /** For a request without a timeout of its own. Clients give up after 30 s by default. */
    private static final long DEFAULT_TIMEOUT_MS = 25_000;

    /** For a request that this broker can also serve from its own metadata. */
    private static final long FALLBACK_TIMEOUT_MS = 3_000;

    private final KafkaRequest request;
    private final ApiKeys key;
    private final Supplier<CompletableFuture<R>> attempt;
    private final ScheduledExecutorService loop;
    private final long lastStartNanos;
    private final CompletableFuture<R> result = new CompletableFuture<>();

    private ControllerRetries(KafkaRequest request, ApiMessage body, Supplier<CompletableFuture<R>> attempt) {
        this.request = request;
        this.key = ApiKeys.forId(body.apiKey());
        this.attempt = attempt;
        this.loop = request.connection().orElseThrow().loop();
        this.lastStartNanos =
                System.nanoTime() + request.timeoutNanos(timeoutMs(body)) - TimeUnit.MILLISECONDS.toNanos(BACKOFF_MS);
    }

    /** Returns the outcome of the last attempt. Attempts start on the connection's event loop. */
    static <R extends ApiMessage> CompletableFuture<R> run(
            KafkaRequest request, ApiMessage body, Supplier<CompletableFuture<R>> attempt) {
        var retries = new ControllerRetries<>(request, body, attempt);
        retries.start();
        return retries.result;
    }

    private static long timeoutMs(ApiMessage body) {
        long timeoutMs = switch (body) {
            case CreateTopicsRequestData create -> create.timeoutMs();
            case DeleteTopicsRequestData delete -> delete.timeoutMs();
            case CreatePartitionsRequestData add -> add.timeoutMs();
            case AlterPartitionReassignmentsRequestData alter -> alter.timeoutMs();
            case ListPartitionReassignmentsRequestData list -> list.timeoutMs();
            case ElectLeadersRequestData elect -> elect.timeoutMs();
            case AddRaftVoterRequestData add -> add.timeoutMs();
            case DescribeConfigsRequestData _ -> FALLBACK_TIMEOUT_MS;
            default -> 0;
        };
        return timeoutMs > 0 ? timeoutMs : DEFAULT_TIMEOUT_MS;
    }

    private void start() {
        // A client that has disconnected may already have repeated the request on another connection.
        var _ = request.api()
                .quorum()
                .confirmController()
                .thenComposeAsync(
                        _ -> request.isCancelled()
                                ? CompletableFuture.<R>failedFuture(new CancellationException())
                                : attempt.get(),
                        loop)
                .handle((response, thrown) -> {
                    if (!request.isCancelled()
                            && System.nanoTime() - lastStartNanos < 0
                            && mayRepeat(key, thrown == null ? errorsIn(response) : errorsOf(thrown))) {
                        var _ = loop.schedule(this::start, BACKOFF_MS, TimeUnit.MILLISECONDS);
                        return false;
                    }
                    return thrown == null ? result.complete(response) : result.completeExceptionally(thrown);
                })
                .exceptionally(result::completeExceptionally);
    }

    /** @param errors those of all items of the response, including {@code NONE} */
    static boolean mayRepeat(ApiKeys key, Set<Errors> errors) {
        boolean isRead = key.name.startsWith("Describe") || key.name.startsWith("List");
        return isRead
                ? errors.contains(Errors.NOT_CONTROLLER) || errors.contains(Errors.REQUEST_TIMED_OUT)
                : errors.equals(Set.of(Errors.NOT_CONTROLLER));
    }

    private Set<Errors> errorsIn(R response) {
        // Only the schema gives access to the error codes of any response.
        ByteBuffer bytes = ByteBuffer.wrap(ControllerRelay.encode(response, request.version()));
        return errorFields(key.messageType.responseSchemas()[request.version()].read(bytes))
                .collect(Collectors.toSet());
    }

    private static Stream<Errors> errorFields(@Nullable Object value) {
        return switch (value) {
            case Object[] items -> Stream.of(items).flatMap(ControllerRetries::errorFields);
            case Struct struct ->
                Stream.of(struct.schema().fields())
                        .flatMap(field -> field.def.name.equals("error_code")
                                ? Stream.of(Errors.forCode((Short) struct.get(field)))
                                : errorFields(struct.get(field)));
            case null, default -> Stream.empty();
        };
    }

    private static Set<Errors> errorsOf(Throwable thrown) {
        return Set.of(
                Futures.cause(thrown) instanceof FailureException failed
                        ? KafkaErrors.controller(failed.failure())
                        : Errors.forException(thrown));
    }
}
