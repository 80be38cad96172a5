package dev.balsa.broker.api.fetch;

import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.Result;
import dev.balsa.broker.api.access.Denials;
import dev.balsa.broker.api.intercept.InjectedError;
import dev.balsa.broker.api.intercept.InterceptedRequest.Operation;
import dev.balsa.broker.api.intercept.Interception;
import dev.balsa.broker.api.intercept.RequestInterceptor.Effect;
import dev.balsa.broker.error.Failure;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Shows one fetch to the interceptor, and its response if that has records. */
final class InterceptedFetch {
    private final Interception.Call call;
    private final FetchApi.Request request;

    InterceptedFetch(Interception interception, RequestContext context, FetchApi.Request request) {
        this.request = request;
        List<String> topics =
                request.partitions().stream().map(each -> each.id().topic()).toList();
        this.call = interception.begin(context, Operation.FETCH, topics, "", "", 0);
    }

    CompletableFuture<List<Result<FetchedRecords>>> start(
            Function<FetchApi.Request, CompletableFuture<List<Result<FetchedRecords>>>> read) {
        return call.onRequest(List.of())
                .thenCompose(error -> {
                    List<Optional<Failure>> errors = errors(error);
                    List<FetchApi.Partition> others = Denials.allowed(request.partitions(), errors);
                    CompletableFuture<List<Result<FetchedRecords>>> rest = others.isEmpty()
                            ? CompletableFuture.completedFuture(List.of())
                            : read.apply(others.size() == errors.size() ? request : request.withoutWait(others));
                    return rest.thenApply(fetched -> {
                        reportFirstFailure(fetched);
                        return Denials.merge(errors, fetched, Result.Failed::new);
                    });
                })
                .thenCompose(this::respond);
    }

    private void reportFirstFailure(List<Result<FetchedRecords>> results) {
        for (Result<FetchedRecords> result : results) {
            if (result instanceof Result.Failed<FetchedRecords>(Failure failure)) {
                call.onFailed(failure);
                return;
            }
        }
    }

    private List<Optional<Failure>> errors(InjectedError error) {
        return Denials.of(request.partitions(), each -> error.of(each.id().topic()));
    }

    private CompletableFuture<List<Result<FetchedRecords>>> respond(List<Result<FetchedRecords>> results) {
        List<Effect> effects = new ArrayList<>();
        for (int i = 0; i < results.size(); i++) {
            FetchApi.Partition asked = request.partitions().get(i);
            if (results.get(i) instanceof Result.Ok<FetchedRecords>(FetchedRecords records) && records.hasBatches()) {
                effects.add(call.effect(
                        asked.id().topic(), asked.id().partition(), asked.offset(), records.nextOffset(), 0));
            }
        }
        if (effects.isEmpty()) {
            return CompletableFuture.completedFuture(results);
        }
        return call.onResponse(effects)
                .whenComplete((_, thrown) -> {
                    if (thrown != null) {
                        results.forEach(InterceptedFetch::release);
                    }
                })
                .thenApply(error -> withErrors(results, errors(error)));
    }

    private static List<Result<FetchedRecords>> withErrors(
            List<Result<FetchedRecords>> results, List<Optional<Failure>> errors) {
        return Denials.mergeIndexed(errors, Denials.allowed(results, errors), (index, failure) -> {
            release(results.get(index));
            return new Result.Failed<>(failure);
        });
    }

    private static void release(Result<FetchedRecords> result) {
        result.match(FetchedRecords::release, _ -> {});
    }
}
