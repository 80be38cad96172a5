package dev.balsa.broker.queue.api;

import dev.balsa.broker.api.Result;
import dev.balsa.broker.api.access.Access;
import dev.balsa.broker.api.intercept.InjectedError;
import dev.balsa.broker.api.intercept.InterceptedRequest.Operation;
import dev.balsa.broker.api.intercept.Interception;
import dev.balsa.broker.api.intercept.RequestInterceptor.Effect;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.broker.queue.api.ShareFetchApi.Outcome;
import dev.balsa.broker.queue.api.ShareFetchApi.Partition;
import dev.balsa.broker.queue.api.ShareFetchApi.Request;
import dev.balsa.broker.queue.api.ShareFetchApi.Response;
import dev.balsa.broker.queue.leader.QueueAck;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Shows a request of a share session to the interceptor as an acknowledge call followed by a receive call. Renewing
 * a lock is not intercepted.
 */
final class InterceptedShareFetch {
    private final ShareFetchApi.Dependencies dependencies;
    private final Access access;
    private final ShareSession.Iteration iteration;
    private final Request request;

    InterceptedShareFetch(
            ShareFetchApi.Dependencies dependencies, Access access, ShareSession.Iteration iteration, Request request) {
        this.dependencies = dependencies;
        this.access = access;
        this.iteration = iteration;
        this.request = request;
    }

    CompletableFuture<Response> start() {
        boolean endsLocks = request.acks().values().stream()
                .anyMatch(acks -> acks instanceof Result.Ok<List<QueueAck>>(var valid)
                        && valid.stream().anyMatch(ack -> ack.type() != QueueAck.Type.RENEW));
        CompletableFuture<Response> acknowledged = endsLocks
                ? intercept(Operation.ACKNOWLEDGE, request.acks().keySet(), this::acknowledge)
                : acknowledge(request.acks().keySet());
        return iteration.partitions().isEmpty()
                ? acknowledged
                : acknowledged.thenCompose(first -> intercept(
                                Operation.RECEIVE, iteration.partitions().keySet(), this::receive)
                        .thenApply(second -> merge(first, second)));
    }

    private CompletableFuture<Response> acknowledge(Set<Partition> partitions) {
        var acks = new LinkedHashMap<>(request.acks());
        acks.keySet().retainAll(partitions);
        return serve(Map.of(), acks);
    }

    private CompletableFuture<Response> receive(Set<Partition> partitions) {
        var fetched = new LinkedHashMap<>(iteration.partitions());
        fetched.keySet().retainAll(partitions);
        return serve(fetched, Map.of());
    }

    private CompletableFuture<Response> serve(
            Map<Partition, ShareSession.Supply> fetched, Map<Partition, Result<List<QueueAck>>> acks) {
        List<Partition> added =
                request.added().stream().filter(fetched::containsKey).toList();
        var part = new Request(
                request.group(), request.member(), request.epoch(), added, List.of(), acks, request.bounds());
        return new ShareFetch(
                        dependencies,
                        access,
                        new ShareSession.Iteration(iteration.session(), iteration.number(), fetched),
                        part)
                .start();
    }

    private CompletableFuture<Response> intercept(
            Operation operation,
            Set<Partition> partitions,
            Function<Set<Partition>, CompletableFuture<Response>> serve) {
        List<String> topics = partitions.stream().map(this::topic).toList();
        Interception.Call call =
                dependencies.interception().begin(access.context(), operation, topics, request.group(), "", 0);
        return call.onRequest(List.of())
                .thenCompose(error -> {
                    Set<Partition> others = new LinkedHashSet<>(partitions);
                    others.removeIf(partition -> error.of(topic(partition)) != null);
                    return serve.apply(others).thenApply(served -> fail(operation, partitions, error, served));
                })
                .thenCompose(served -> served.outcomes().stream().anyMatch(outcome -> hadEffect(operation, outcome))
                        ? call.onResponse(operation == Operation.ACKNOWLEDGE ? accepted(call, served) : List.of())
                                .thenApply(error -> fail(operation, partitions, error, served))
                        : CompletableFuture.completedFuture(served));
    }

    private List<Effect> accepted(Interception.Call call, Response served) {
        List<Effect> effects = new ArrayList<>();
        for (Outcome outcome : served.outcomes()) {
            Partition partition = outcome.partition();
            if (outcome.ackFailure() == null
                    && request.acks().get(partition) instanceof Result.Ok<List<QueueAck>>(var acks)) {
                acks.stream()
                        .filter(ack -> ack.type() == QueueAck.Type.ACCEPT)
                        .forEach(ack -> effects.add(call.effect(
                                topic(partition), partition.index(), ack.firstOffset(), ack.lastOffset() + 1, 0)));
            }
        }
        return effects;
    }

    private static boolean hadEffect(Operation operation, Outcome outcome) {
        return operation == Operation.ACKNOWLEDGE
                ? outcome.ackFailure() == null
                : !outcome.acquired().isEmpty();
    }

    /** Acquired records stay locked, as after a lost response. */
    private Response fail(Operation operation, Set<Partition> partitions, InjectedError error, Response served) {
        Map<Partition, Outcome> outcomes = byPartition(served);
        boolean isAck = operation == Operation.ACKNOWLEDGE;
        for (Partition partition : partitions) {
            Failure failure = error.of(topic(partition));
            if (failure != null) {
                outcomes.put(
                        partition,
                        new Outcome(partition, isAck ? failure : null, isAck ? null : failure, List.of(), List.of()));
            }
        }
        return new Response(List.copyOf(outcomes.values()), served.lockMs());
    }

    private static Response merge(Response acknowledged, Response received) {
        Map<Partition, Outcome> outcomes = byPartition(acknowledged);
        for (Outcome outcome : received.outcomes()) {
            outcomes.merge(
                    outcome.partition(),
                    outcome,
                    (ack, fetch) -> new Outcome(
                            fetch.partition(),
                            ack.ackFailure(),
                            fetch.fetchFailure(),
                            fetch.acquired(),
                            fetch.batches()));
        }
        return new Response(List.copyOf(outcomes.values()), received.lockMs());
    }

    private static Map<Partition, Outcome> byPartition(Response response) {
        Map<Partition, Outcome> outcomes = new LinkedHashMap<>();
        response.outcomes().forEach(outcome -> outcomes.put(outcome.partition(), outcome));
        return outcomes;
    }

    private String topic(Partition partition) {
        TopicImage topic = dependencies.metadata().image().topic(partition.topicId());
        return topic == null ? "" : topic.name();
    }
}
