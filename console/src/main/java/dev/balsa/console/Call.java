package dev.balsa.console;

import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import dev.balsa.broker.api.BrokerApi;
import dev.balsa.broker.api.Futures;
import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.Result;
import dev.balsa.broker.api.routing.RedirectException;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.LeaderAddress;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.Resource;
import dev.balsa.common.error.ErrorReason;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * One console request on one broker. All methods may block, until the context's deadline at most.
 *
 * @param isRelayed whether another broker sent it; such a request is not relayed again
 */
record Call(BrokerApi api, RequestContext context, Query query, boolean isRelayed) {
    /** A silent broker delays the others' numbers by this much. */
    private static final long GATHER_TIMEOUT_NANOS = TimeUnit.MILLISECONDS.toNanos(1_500);

    /** Has either the response of a route on that broker, or the reason why there is none. */
    record BrokerResponse(
            int broker,
            @Nullable JsonElement value,
            @Nullable String error) {}

    /** Runs the route, here or on the broker that is responsible for the request, and returns the response body. */
    byte[] serve() throws FailureException {
        Route route = Routes.find(query.path());
        if (route == null) {
            throw Failure.of(ErrorReason.UNSUPPORTED_VERSION, "its console lacks " + query.path() + "; upgrade it")
                    .toException();
        }
        try {
            Object response = route.action().run(this);
            return response instanceof byte[] bytes ? bytes : Json.encode(response);
        } catch (RedirectException redirect) {
            if (isRelayed) {
                throw redirect;
            }
            try {
                return await(relay(redirect.brokerId(), query, context.timeoutNanos()));
            } catch (FailureException e) {
                throw route.changesState() ? e : ofRead(e, redirect.brokerId());
            }
        }
    }

    /** Runs a GET route without parameters on every registered broker. */
    List<BrokerResponse> gather(String path) throws FailureException {
        if (isRelayed) {
            throw Query.invalid("a relayed request cannot query other brokers");
        }
        // Without this, the denial would be reported as an outage of every broker.
        api.access().of(context).require(AclOperation.DESCRIBE, Resource.CLUSTER);
        Query each = new Query(path, Map.of(), "");
        Map<Integer, CompletableFuture<byte[]>> responses = new TreeMap<>();
        for (int id : brokerIds()) {
            if (id != brokerId()) {
                responses.put(id, relay(id, each, GATHER_TIMEOUT_NANOS));
            }
        }
        responses.put(brokerId(), Futures.of(() -> new Call(api, context, each, true).serve()));
        List<BrokerResponse> gathered = new ArrayList<>();
        responses.forEach((id, response) -> {
            try {
                String json = new String(await(response), StandardCharsets.UTF_8);
                gathered.add(new BrokerResponse(id, JsonParser.parseString(json), null));
            } catch (FailureException e) {
                gathered.add(
                        new BrokerResponse(id, null, ofRead(e, id).failure().message()));
            }
        });
        return gathered;
    }

    int brokerId() {
        return api.identity().brokerId();
    }

    /** Redirects the request to the broker that its parameter {@code broker} names, unless it is this one. */
    void requireNamedBroker() throws FailureException {
        int id = (int) query.number("broker", 0, Integer.MAX_VALUE);
        if (id == brokerId()) {
            return;
        }
        if (!brokerIds().contains(id)) {
            throw Failure.of(ErrorReason.UNKNOWN_BROKER, "there is no broker " + id + "; use one of " + brokerIds())
                    .toException();
        }
        throw new RedirectException(Failure.of(ErrorReason.NOT_LEADER, "the request is for broker " + id)
                .withLeader(new LeaderAddress(id, "", 0)));
    }

    <T> T await(CompletableFuture<T> future) throws FailureException {
        try {
            return future.get(context.remainingNanos(), TimeUnit.NANOSECONDS);
        } catch (ExecutionException e) {
            throw Futures.cause(e.getCause()) instanceof FailureException expected
                    ? expected
                    : Futures.failure(e.getCause()).toException();
        } catch (TimeoutException | CancellationException e) {
            future.cancel(false);
            throw Failure.of(
                            ErrorReason.COMMIT_TIMEOUT,
                            "the request timed out, and its outcome is unknown; check the cluster's health")
                    .toException();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw Failure.of(ErrorReason.SHUTTING_DOWN, "this broker is stopping; open the console of another one")
                    .toException();
        }
    }

    /** Unwraps the result for one partition, and redirects the request if the partition is led elsewhere. */
    <T> T valueOf(Result<T> result) throws FailureException {
        if (result instanceof Result.Failed<T>(Failure failure)
                && failure.reason() == ErrorReason.NOT_LEADER
                && failure.definitelyNotWritten()) {
            LeaderAddress leader = failure.leader();
            if (leader != null && leader.isKnown() && leader.leaderId() != brokerId()) {
                throw new RedirectException(failure);
            }
        }
        return result.orThrow();
    }

    private List<Integer> brokerIds() throws FailureException {
        return api.metadata().describeBrokers(context).brokers().stream()
                .map(broker -> broker.registration().id())
                .toList();
    }

    private CompletableFuture<byte[]> relay(int brokerId, Query relayed, long timeoutNanos) {
        return api.relay().send(context, brokerId, relayed.encode(), timeoutNanos);
    }

    /** The errors of the peer network speak of an unknown outcome, which a read does not have. */
    private static FailureException ofRead(FailureException error, int brokerId) {
        return switch (error.failure().reason()) {
            case COMMIT_TIMEOUT, LEADERSHIP_LOST ->
                Failure.of(
                                ErrorReason.NO_LEADER,
                                "broker " + brokerId + " does not respond; check the cluster's health")
                        .toException();
            default -> error;
        };
    }
}
