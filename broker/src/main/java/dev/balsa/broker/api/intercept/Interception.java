package dev.balsa.broker.api.intercept;

import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.intercept.InterceptedRequest.Operation;
import dev.balsa.broker.api.intercept.RequestInterceptor.Batch;
import dev.balsa.broker.api.intercept.RequestInterceptor.Effect;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.common.error.ErrorReason;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Passes one broker's requests to its {@link RequestInterceptor}, and carries out the decisions. Thread-safe. */
public final class Interception {
    /** For a broker without an interceptor. Callers check {@link #isEnabled} before they describe a request. */
    public static final Interception NONE = new Interception(null, _ -> "", Runnable::run);

    private final @Nullable RequestInterceptor interceptor;
    private final UnaryOperator<String> topicIds;
    private final Executor executor;
    private final AtomicLong ids = new AtomicLong();

    /**
     * @param topicIds returns the id of a topic, or an empty string
     * @param executor resumes requests, so that they do not run on the interceptor's threads
     */
    public Interception(@Nullable RequestInterceptor interceptor, UnaryOperator<String> topicIds, Executor executor) {
        this.interceptor = interceptor;
        this.topicIds = topicIds;
        this.executor = executor;
    }

    public boolean isEnabled() {
        return interceptor != null;
    }

    /** Whether another broker has forwarded the request. That broker has intercepted its arrival. */
    public static boolean isForwarded(RequestContext context) {
        return context.listener().equals(RequestContext.PEER_LISTENER);
    }

    /** Starts to intercept a request. The parameters are as in {@link InterceptedRequest}. */
    public Call begin(
            RequestContext context,
            Operation operation,
            List<String> topics,
            String group,
            String transactionalId,
            int acks) {
        var request = new InterceptedRequest(
                ids.incrementAndGet(),
                operation,
                context.speaksKafka(),
                context.clientId(),
                context.clientSoftware(),
                topics.stream().distinct().toList(),
                group,
                transactionalId,
                acks);
        return new Call(Objects.requireNonNull(interceptor), context, request);
    }

    /** Starts to intercept a request that names no topic. */
    public Call begin(RequestContext context, Operation operation, String group, String transactionalId) {
        return begin(context, operation, List.of(), group, transactionalId, 0);
    }

    /** Describes a result to the interceptor. */
    public interface Effects<T> {
        /** Returns null if the request had no effect. */
        @Nullable
        List<Effect> of(T result);
    }

    /** One intercepted request. Its futures fail if the request or the response is to be lost. */
    public final class Call {
        private final RequestInterceptor target;
        private final RequestContext context;
        private final InterceptedRequest request;

        private Call(RequestInterceptor target, RequestContext context, InterceptedRequest request) {
            this.target = target;
            this.context = context;
            this.request = request;
        }

        /** Completes when the request may take effect. */
        public CompletableFuture<InjectedError> onRequest(List<Batch> batches) {
            return target.onRequest(request, batches)
                    .thenComposeAsync(action -> Futures.of(() -> apply(action, false)), executor);
        }

        /** Completes when the response may be sent. */
        public CompletableFuture<InjectedError> onResponse(List<Effect> effects) {
            return target.onResponse(request, effects)
                    .thenComposeAsync(
                            action -> Futures.of(() -> {
                                if (!context.isConnected()) {
                                    target.onUndelivered(request);
                                }
                                return apply(action, true);
                            }),
                            executor);
        }

        /**
         * Serves a request that a coordinator accepts or rejects as a whole. If the front end forwards it, this broker
         * intercepts the request and the coordinator the response.
         */
        public <T> CompletableFuture<T> around(Futures.Start<T> serve, Effects<T> effects) {
            CompletableFuture<InjectedError> admitted =
                    isForwarded(context) ? CompletableFuture.completedFuture(InjectedError.NONE) : onRequest(List.of());
            return admitted.thenCompose(error -> Futures.attempt(() -> {
                        error.throwIfPresent();
                        return Futures.attempt(serve).whenComplete((_, thrown) -> {
                            if (thrown != null && Futures.cause(thrown) instanceof FailureException failed) {
                                onFailed(failed.failure());
                            }
                        });
                    }))
                    .thenCompose(result -> respond(result, effects.of(result)));
        }

        /** Reports an error, unless the front end forwards the request because of it. */
        public void onFailed(Failure failure) {
            if (request.isKafka() || failure.reason() != ErrorReason.NOT_LEADER) {
                target.onFailed(request, failure.reason());
            }
        }

        private <T> CompletableFuture<T> respond(T result, @Nullable List<Effect> effects) {
            return effects == null
                    ? CompletableFuture.completedFuture(result)
                    : onResponse(effects)
                            .thenCompose(error -> Futures.of(() -> {
                                error.throwIfPresent();
                                return result;
                            }));
        }

        /** Describes a success in a partition. */
        public Effect effect(String topic, int partition, long firstOffset, long endOffset, int leaderEpoch) {
            return new Effect(
                    topic, topicIds.apply(topic), partition, firstOffset, endOffset, leaderEpoch, Optional.empty());
        }

        /** Describes an error in a partition. */
        public Effect failed(String topic, int partition, Failure failure) {
            return new Effect(topic, topicIds.apply(topic), partition, -1, -1, 0, Optional.of(failure.reason()));
        }

        private InjectedError apply(RequestAction action, boolean isApplied) throws FailureException {
            return switch (action.kind()) {
                case PROCEED -> InjectedError.NONE;
                case PROCEED_IF_CONNECTED ->
                    apply(context.isConnected() ? RequestAction.PROCEED : RequestAction.DISCONNECT, isApplied);
                case DISCONNECT -> {
                    String message = "the connection was closed by an injected fault; the outcome is unknown";
                    context.disconnect(message);
                    throw new FailureException(ErrorReason.LEADERSHIP_LOST, message);
                }
                case FAIL -> {
                    Failure failure = Failure.of(action.reason(), "this error was injected by a test");
                    if (!action.kafkaError().isEmpty()) {
                        failure = failure.with(InjectedError.KAFKA_ERROR, action.kafkaError());
                    }
                    yield new InjectedError(isApplied ? failure.withOutcomeUnknown() : failure, action.topic());
                }
            };
        }
    }
}
