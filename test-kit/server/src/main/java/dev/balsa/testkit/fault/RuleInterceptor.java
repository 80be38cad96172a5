package dev.balsa.testkit.fault;

import dev.balsa.broker.api.intercept.InterceptedRequest;
import dev.balsa.broker.api.intercept.InterceptedRequest.Operation;
import dev.balsa.broker.api.intercept.RequestAction;
import dev.balsa.broker.api.intercept.RequestInterceptor;
import dev.balsa.broker.api.intercept.RequestInterceptor.Batch;
import dev.balsa.broker.api.intercept.RequestInterceptor.Effect;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.testkit.cluster.BrokerRpc;
import dev.balsa.testkit.verdict.Evidence;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Applies the rules to the requests of one run of a broker, and records the evidence. */
public final class RuleInterceptor implements RequestInterceptor {
    private static final Logger LOG = LoggerFactory.getLogger(RuleInterceptor.class);

    /** A test that kills its application releases a request at once. This lets the broker see the disconnect first. */
    private static final long DISCONNECT_GRACE_MS = 100;

    /**
     * What the interceptors of all brokers share.
     *
     * @param thread keeps the events of a request in order, and decompression off the brokers' event loops
     */
    public record Shared(Rules rules, Evidence evidence, Supplier<BrokerFaults> faults, Executor thread) {}

    private record Hit(Rule rule, CompletableFuture<RequestAction> action) {}

    private final Shared shared;
    private final int broker;
    private final long run;
    /** The produce requests whose response a test has held. */
    private final Set<Long> held = ConcurrentHashMap.newKeySet();
    /** The produce requests that a rule has failed before their effect, until their response. */
    private final Set<Long> injected = ConcurrentHashMap.newKeySet();

    /** @param run differs for each start of a broker */
    public RuleInterceptor(Shared shared, int broker, long run) {
        this.shared = shared;
        this.broker = broker;
        this.run = run;
    }

    @Override
    public CompletableFuture<RequestAction> onRequest(InterceptedRequest request, List<Batch> batches) {
        return onThread(() -> {
            shared.evidence().activity().onRequest(request);
            if (request.operation() == Operation.PRODUCE) {
                shared.evidence().onProduce(key(request), request, batches);
            }
            return match(request, request.topics(), batches, false)
                    .map(hit -> {
                        record(request, hit.rule(), RequestAction.PROCEED);
                        return hit.action().thenApply(action -> record(request, hit.rule(), action));
                    })
                    .orElseGet(() -> CompletableFuture.completedFuture(RequestAction.PROCEED));
        });
    }

    @Override
    public CompletableFuture<RequestAction> onResponse(InterceptedRequest request, List<Effect> effects) {
        return onThread(() -> {
            Evidence evidence = shared.evidence();
            evidence.onAppended(key(request), effects);
            // The effects of an acknowledge request leave out released and rejected records.
            List<String> succeeded = effects.isEmpty() || request.operation() == Operation.ACKNOWLEDGE
                    ? request.topics()
                    : effects.stream()
                            .filter(effect -> effect.error().isEmpty())
                            .map(Effect::topic)
                            .toList();
            boolean hasSucceeded = effects.isEmpty() || !succeeded.isEmpty();
            if (hasSucceeded) {
                evidence.activity().onSuccess(request);
            }
            Hit hit = hasSucceeded ? match(request, succeeded, List.of(), true).orElse(null) : null;
            // An injected error has been recorded under the name that the rule gives it.
            if (!injected.remove(request.id())) {
                effects.stream()
                        .flatMap(effect -> effect.error().stream())
                        .findFirst()
                        .ifPresent(reason -> evidence.onError(key(request), request, ErrorNames.told(request, reason)));
            }
            String rule = hit == null ? "" : hit.rule().description();
            evidence.onCoordinated(request, effects, rule);
            if (hit == null) {
                evidence.onResponse(key(request), request, effects, RequestAction.PROCEED, rule);
                return CompletableFuture.completedFuture(RequestAction.PROCEED);
            }
            record(request, hit.rule(), RequestAction.PROCEED);
            if (hit.rule().action() == Rule.Action.HOLD && request.operation() == Operation.PRODUCE) {
                held.add(request.id());
            }
            return hit.action().thenApply(decided -> {
                RequestAction action =
                        decided.equals(RequestAction.PROCEED_IF_CONNECTED) ? RequestAction.PROCEED : decided;
                evidence.onResponse(key(request), request, effects, action, rule);
                return record(request, hit.rule(), action);
            });
        });
    }

    @Override
    public void onFailed(InterceptedRequest request, ErrorReason reason) {
        var _ = onThread(() -> {
            shared.evidence().onError(key(request), request, ErrorNames.told(request, reason));
            return CompletableFuture.completedFuture(RequestAction.PROCEED);
        });
    }

    @Override
    public void onUndelivered(InterceptedRequest request) {
        var _ = onThread(() -> {
            shared.evidence().onUndelivered(key(request), held.remove(request.id()));
            return CompletableFuture.completedFuture(RequestAction.PROCEED);
        });
    }

    private RequestAction record(InterceptedRequest request, Rule rule, RequestAction action) {
        if (action.kind() == RequestAction.Kind.FAIL || action.kind() == RequestAction.Kind.DISCONNECT) {
            shared.evidence().onError(key(request), request, rule.error());
            if (action.kind() == RequestAction.Kind.FAIL
                    && request.operation() == Operation.PRODUCE
                    && !rule.isApplied()) {
                injected.add(request.id());
            }
        }
        shared.evidence()
                .onIntercepted(
                        key(request), action, rule.error(), rule.description(), rule.action() == Rule.Action.HOLD);
        return action;
    }

    private Optional<Hit> match(
            InterceptedRequest request, List<String> topics, List<Batch> batches, boolean isApplied) {
        if (request.clientId().equals(BrokerRpc.CLIENT_ID)) {
            return Optional.empty();
        }
        return shared.rules().match(request, broker, topics, isApplied, rule -> {
            if (rule.status().hits() <= ActiveRule.MAX_RECORDED_HITS) {
                boolean disturbsCommits = !Set.of(Operation.PRODUCE, Operation.FETCH, Operation.METADATA)
                                .contains(request.operation())
                        || rule.rule().action() == Rule.Action.KILL_BROKER
                        || rule.rule().action() == Rule.Action.LOSE_UNREPLICATED;
                shared.evidence()
                        .onFault(
                                rule.rule().description() + " hit " + Evidence.client(request) + " at broker " + broker,
                                disturbsCommits,
                                Evidence.client(request),
                                rule.rule().topic().isEmpty()
                                        ? topics
                                        : List.of(rule.rule().topic()));
            }
            return new Hit(rule.rule(), decide(rule, request, batches));
        });
    }

    private CompletableFuture<RequestAction> decide(
            ActiveRule active, InterceptedRequest request, List<Batch> batches) {
        Rule rule = active.rule();
        return switch (rule.action()) {
            case LOSE_REQUEST, LOSE_RESPONSE -> CompletableFuture.completedFuture(RequestAction.DISCONNECT);
            case ERROR -> CompletableFuture.completedFuture(ErrorNames.action(rule, request.isKafka()));
            case DELAY -> active.delay(after(rule.delayMs()));
            case HOLD ->
                active.hold().thenApplyAsync(action -> action, after(rule.isApplied() ? 0 : DISCONNECT_GRACE_MS));
            case KILL_BROKER -> {
                CompletableFuture<?> killed =
                        inBackground(() -> shared.faults().get().kill(broker));
                active.follow(killed);
                yield killed.handle((_, _) -> RequestAction.DISCONNECT);
            }
            case LOSE_UNREPLICATED -> {
                CompletableFuture<RequestAction> isolated = new CompletableFuture<>();
                Batch write = batches.stream()
                        .filter(batch -> rule.topic().isEmpty() || rule.topic().equals(batch.topic()))
                        .findFirst()
                        .orElseThrow();
                CompletableFuture<?> done = inBackground(() -> {
                    if (!shared.faults()
                            .get()
                            .loseUnreplicated(write, () -> isolated.complete(RequestAction.PROCEED))) {
                        active.undo();
                    }
                });
                active.follow(done.whenComplete((_, _) -> isolated.complete(RequestAction.PROCEED)));
                yield isolated;
            }
        };
    }

    private Executor after(long delayMs) {
        return CompletableFuture.delayedExecutor(delayMs, TimeUnit.MILLISECONDS, shared.thread());
    }

    private static CompletableFuture<?> inBackground(Runnable blocking) {
        return CompletableFuture.runAsync(
                blocking,
                task -> Thread.ofPlatform().name("balsa-rule").daemon().start(task));
    }

    private CompletableFuture<RequestAction> onThread(Supplier<CompletableFuture<RequestAction>> step) {
        return CompletableFuture.completedFuture(step)
                .thenComposeAsync(Supplier::get, shared.thread())
                .exceptionally(thrown -> {
                    LOG.error("The test kit has failed to intercept a request", thrown);
                    return RequestAction.DISCONNECT;
                });
    }

    private Evidence.RequestKey key(InterceptedRequest request) {
        return new Evidence.RequestKey(run, request.id());
    }
}
