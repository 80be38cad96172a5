package dev.balsa.broker.api.fetch;

import dev.balsa.broker.api.Result;
import dev.balsa.broker.api.access.Access;
import dev.balsa.broker.api.access.AccessControl;
import dev.balsa.broker.api.access.AccessWatch;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Opens, continues or closes the fetch session of one request. */
final class SessionFetch {
    /** Reads the pending partitions of a session. */
    interface Reader {
        CompletableFuture<FetchApi.Response> read(WatchedPartitions partitions, int generation);
    }

    private final FetchSessions sessions;
    private final AccessControl control;
    private final Access access;
    private final FetchApi.Request request;
    private final FetchApi.Session header;
    private final FetchSession.Owner owner;

    SessionFetch(
            FetchSessions sessions,
            AccessControl control,
            Access access,
            FetchApi.Request request,
            FetchApi.Session header) {
        this.sessions = sessions;
        this.control = control;
        this.access = access;
        this.request = request;
        this.header = header;
        this.owner = FetchSession.Owner.of(access.context(), request, header);
    }

    void close() {
        FetchSession session = sessions.find(header.id(), owner::isSameClient);
        if (session != null) {
            sessions.close(header.id(), session);
        }
    }

    /** Returns the id of a session that continues from these results, or 0. */
    int open(List<Result<FetchedRecords>> results) {
        var session = new FetchSession(owner, request.partitions(), results);
        try {
            session.authorize(access);
        } catch (FailureException denied) {
            return 0;
        }
        return sessions.add(session);
    }

    CompletableFuture<FetchApi.Response> fetchIncrementally(Reader reader) {
        FetchSession session = sessions.find(header.id(), owner::equals);
        if (session == null) {
            return CompletableFuture.failedFuture(
                    FetchSession.notFound("this broker has no fetch session " + header.id() + " for this client"));
        }
        int generation;
        try {
            generation = session.advance(access, request.partitions(), header);
            if (session.partitions.size() > FetchApi.MAX_PARTITIONS || !sessions.renew(header.id(), session)) {
                throw FetchSession.notFound("this broker has no room for the fetch session");
            }
        } catch (FailureException e) {
            sessions.close(header.id(), session);
            return CompletableFuture.failedFuture(e);
        }
        // Closing the session ends the wait.
        AccessWatch watch = control.watch(access, session::authorize, _ -> sessions.close(header.id(), session));
        return reader.read(session.partitions, generation)
                .whenComplete((_, _) -> watch.close())
                .thenCompose(response -> Futures.of(() -> authorized(response, watch)));
    }

    /** Records that were read after a revocation must not win the race against its notification. */
    private FetchApi.Response authorized(FetchApi.Response response, AccessWatch watch) throws FailureException {
        if (!access.isRevocable()) {
            return response;
        }
        try {
            Access current = control.of(access.context());
            // A later request may have removed these partitions from the session, and so from the watch.
            for (FetchApi.Partition partition : response.partitions()) {
                FetchSession.authorize(current, partition.id());
            }
            if (watch.isRevoked()) {
                throw FetchSession.notFound("access to a topic of the fetch session was revoked");
            }
            return response;
        } catch (FailureException e) {
            response.release();
            throw e;
        }
    }
}
