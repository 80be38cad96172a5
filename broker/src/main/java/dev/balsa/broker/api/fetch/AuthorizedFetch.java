package dev.balsa.broker.api.fetch;

import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.Result;
import dev.balsa.broker.api.access.Access;
import dev.balsa.broker.api.access.AccessControl;
import dev.balsa.broker.api.access.AccessWatch;
import dev.balsa.broker.api.access.Denials;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.Resource;
import dev.balsa.common.error.ErrorReason;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Limits a fetch to the topics that its principal may read. A fetch with a denied partition does not wait. One that
 * loses access while it waits starts over, and so reports the denial at once.
 */
final class AuthorizedFetch {
    /** Serves a fetch that needs no further authorization. */
    interface Reader {
        CompletableFuture<List<Result<FetchedRecords>>> read(RequestContext context, FetchApi.Request request);
    }

    private final AccessControl control;
    private final RequestContext context;
    private final FetchApi.Request request;
    private final Reader reader;
    private final CompletableFuture<List<Result<FetchedRecords>>> results = new CompletableFuture<>();

    private AuthorizedFetch(AccessControl control, RequestContext context, FetchApi.Request request, Reader reader) {
        this.control = control;
        this.context = context;
        this.request = request;
        this.reader = reader;
    }

    static CompletableFuture<List<Result<FetchedRecords>>> start(
            AccessControl control, RequestContext context, FetchApi.Request request, Reader reader) {
        return control.serve(context, access -> new AuthorizedFetch(control, context, request, reader).start(access));
    }

    private CompletableFuture<List<Result<FetchedRecords>>> start(Access access) {
        if (!access.isRevocable()) {
            return reader.read(context, request);
        }
        List<Optional<Failure>> denials =
                Denials.of(request.partitions(), partition -> access.denial(AclOperation.READ, topicOf(partition)));
        List<FetchApi.Partition> allowed = Denials.allowed(request.partitions(), denials);
        if (allowed.size() == denials.size()) {
            return readWatched(access);
        }
        CompletableFuture<List<Result<FetchedRecords>>> rest = allowed.isEmpty()
                ? CompletableFuture.completedFuture(List.of())
                : start(control, context, request.withoutWait(allowed), reader);
        return rest.thenApply(fetched -> Denials.merge(denials, fetched, Result.Failed::new));
    }

    private CompletableFuture<List<Result<FetchedRecords>>> readWatched(Access access) {
        CompletableFuture<Void> attempt = Futures.cancelling(results, new CompletableFuture<>());
        context.onCancel(() -> results.cancel(false));
        AccessWatch watch = control.watch(access, this::requireAll, _ -> {
            attempt.cancel(false);
            var _ = start(control, context, request.withoutWait(request.partitions()), reader)
                    .whenComplete(this::complete);
        });
        var _ = Futures.attempt(() -> reader.read(new PartialRequest(context, attempt), request))
                .whenComplete((fetched, thrown) -> {
                    // Records that were read after a revocation must not win the race against its notification.
                    if (!watch.isRevoked() && watch.close()) {
                        complete(fetched, thrown);
                    } else {
                        release(fetched);
                    }
                });
        return results;
    }

    /** Fails without an audit event, since the next attempt reports each denial. */
    private void requireAll(Access access) throws FailureException {
        if (!request.partitions().stream()
                .allMatch(partition -> access.allows(AclOperation.READ, topicOf(partition)))) {
            throw new FailureException(ErrorReason.TOPIC_AUTHORIZATION_FAILED, "access was revoked");
        }
    }

    private void complete(@Nullable List<Result<FetchedRecords>> fetched, @Nullable Throwable thrown) {
        if (fetched == null) {
            results.completeExceptionally(Futures.cause(thrown));
        } else if (!results.complete(fetched)) {
            release(fetched);
        }
    }

    private static void release(@Nullable List<Result<FetchedRecords>> fetched) {
        if (fetched != null) {
            fetched.forEach(result -> result.match(FetchedRecords::release, _ -> {}));
        }
    }

    private static Resource topicOf(FetchApi.Partition partition) {
        return Resource.topic(partition.id().topic());
    }
}
