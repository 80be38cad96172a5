package dev.balsa.broker.api.produce;

import dev.balsa.broker.api.Failures;
import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.Result;
import dev.balsa.broker.api.Timeouts;
import dev.balsa.broker.api.access.Access;
import dev.balsa.broker.api.access.Quotas;
import dev.balsa.broker.api.intercept.InjectedError;
import dev.balsa.broker.api.intercept.Interception;
import dev.balsa.broker.api.memory.ByteBudget;
import dev.balsa.broker.api.produce.WriteValidation.Prepared;
import dev.balsa.broker.api.routing.Forwarding;
import dev.balsa.broker.api.routing.PartitionRouter;
import dev.balsa.broker.api.routing.PartitionRouter.Target;
import dev.balsa.broker.api.routing.TopicAutoCreation;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.partition.PartitionReplica;
import dev.balsa.broker.partition.produce.ProduceOutcome;
import dev.balsa.broker.partition.produce.WritePipeline;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.Resource;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The path of every write, whether it is part of a single request or of a produce session: budget, topic creation,
 * authorization, routing, validation, admission and forwarding. One instance serves one caller, whose writes it starts
 * in order.
 */
final class WritePath {
    record Dependencies(
            PartitionRouter router,
            WriteValidation validation,
            Admission admission,
            TopicAutoCreation topics,
            ByteBudget budget,
            MonotonicClock clock,
            Interception interception) {}

    private final Dependencies shared;
    private final RequestContext context;
    private final ByteBudget.Share share;
    private final Quotas.Meter meter;
    private final TaskSequence sequence;
    private final CallerAdmission admission;

    WritePath(Dependencies shared, RequestContext context, Quotas.Meter meter) {
        this.shared = shared;
        this.context = context;
        this.share = context.memory().produceShare();
        this.meter = meter;
        this.sequence = shared.validation().newSequence(context);
        this.admission = new CallerAdmission(shared.admission(), context, shared.clock());
    }

    /** Whether a further request would only wait for admission, and take memory that other callers need. */
    boolean isBackedUp() {
        return admission.isWaiting() && shared.budget().isScarce();
    }

    /** See {@link CallerAdmission#onAdmitted}. */
    void onAdmitted(Runnable handler) {
        admission.onAdmitted(handler);
    }

    boolean isIntercepted() {
        return shared.interception().isEnabled();
    }

    long deadlineNanos(ProduceApi.Request request) {
        long timeoutMs = request.timeoutMs() == 0 ? Timeouts.DEFAULT_MS : request.timeoutMs();
        return shared.clock().nanos() + context.timeoutNanos(timeoutMs);
    }

    /** Charges a request to the produce budget. If this returns true, {@link #release} it after its last outcome. */
    boolean charge(long sizeBytes) {
        return shared.budget().tryAcquire(share, sizeBytes);
    }

    void release(long sizeBytes) {
        shared.budget().release(share, sizeBytes);
    }

    static Failure overBudget() {
        return Failures.throttled("this broker has too many batches in flight; nothing was written, try again shortly");
    }

    /**
     * Like {@link #prepare}, but first shows the request to the interceptor, if there is one.
     *
     * @param createsTopics whether to create the unknown topics of a charged request, if that is enabled
     * @param onLost ends the request if the interceptor discards its response
     */
    CompletableFuture<List<Prepared>> prepareLater(
            Access access,
            ProduceApi.Request request,
            boolean isCharged,
            boolean createsTopics,
            @Nullable Forwarding<List<Integer>, ProduceOutcome.Appended> forwarding,
            Consumer<Throwable> onLost) {
        Function<InjectedError, CompletableFuture<List<Prepared>>> prepare = error -> createsTopics
                ? createTopicsAndPrepare(access, request, error, isCharged, forwarding)
                : Futures.of(() -> prepare(access, request, error, deadlineNanos(request), isCharged, forwarding));
        // The broker that has forwarded these writes intercepts the whole request.
        return !isIntercepted() || (forwarding == null && Interception.isForwarded(context))
                ? prepare.apply(InjectedError.NONE)
                : new InterceptedWrites(shared.interception(), context, request, onLost).prepare(prepare);
    }

    private CompletableFuture<List<Prepared>> createTopicsAndPrepare(
            Access access,
            ProduceApi.Request request,
            InjectedError error,
            boolean isCharged,
            @Nullable Forwarding<List<Integer>, ProduceOutcome.Appended> forwarding) {
        long deadlineNanos = deadlineNanos(request);
        List<String> names = request.writes().stream()
                .map(write -> write.partition().topic())
                .toList();
        // A new topic cannot have the id that a write requires.
        List<String> withoutId = request.writes().stream()
                .filter(write -> write.condition().topicId() == null)
                .map(write -> write.partition().topic())
                .toList();
        return Futures.attempt(
                        () -> shared.topics().ensure(access, isCharged ? creatable(access, withoutId) : List.of()))
                .thenApply(failures -> {
                    List<Prepared> writes = prepare(access, request, error, deadlineNanos, isCharged, forwarding);
                    for (int i = 0; i < writes.size(); i++) {
                        Failure cause = failures.get(names.get(i));
                        if (cause != null) {
                            writes.set(i, explained(writes.get(i), cause));
                        }
                    }
                    return writes;
                });
    }

    static List<String> creatable(Access access, List<String> names) {
        return names.stream()
                .distinct()
                .filter(name -> access.allows(AclOperation.WRITE, Resource.topic(name)) && access.mayCreateTopic(name))
                .toList();
    }

    /** Replaces {@code UNKNOWN_TOPIC} with the reason why the topic was not created. */
    private static Prepared explained(Prepared write, Failure cause) {
        return new Prepared(
                write.isExpensive(),
                (pipeline, done) -> write.action().accept(pipeline, outcome -> {
                    boolean isUnknown = outcome instanceof ProduceOutcome.Rejected(Failure failure)
                            && failure.reason() == ErrorReason.UNKNOWN_TOPIC;
                    done.accept(isUnknown ? new ProduceOutcome.Rejected(cause) : outcome);
                }));
    }

    /**
     * Routes and validates the writes of a request on the calling thread. The caller must {@link #start} all of them,
     * or none.
     *
     * @param isCharged if false, the writes fail with {@code THROTTLED}
     * @param forwarding if not null, the caller must have no other request in flight, since a forwarded write could
     *     overtake it
     */
    List<Prepared> prepare(
            Access access,
            ProduceApi.Request request,
            InjectedError error,
            long deadlineNanos,
            boolean isCharged,
            @Nullable Forwarding<List<Integer>, ProduceOutcome.Appended> forwarding) {
        PartitionRouter router = shared.router();
        String owner = access.owner();
        RequestRegistration registration = shared.validation().newRegistration(request, router, access);
        ForwardedWrites remote =
                forwarding == null ? null : new ForwardedWrites(forwarding, shared.clock(), deadlineNanos);
        List<Prepared> prepared = new ArrayList<>(request.writes().size());
        for (ProduceApi.Write write : request.writes()) {
            PartitionId partition = write.partition();
            Failure denial = request.denial(access, partition.topic());
            if (denial == null && write.condition().isMirror()) {
                denial = access.denial(AclOperation.ALTER, Resource.topic(partition.topic()));
            }
            Target target = router.route(partition, denial == null ? error.of(partition.topic()) : denial);
            prepared.add(
                    switch (remote == null ? target : remote.firstTarget(partition, target)) {
                        case Target.Local(PartitionReplica replica)
                        when !isCharged -> WriteValidation.rejected(admission, replica, overBudget(), deadlineNanos);
                        case Target.Local(PartitionReplica replica) ->
                            shared.validation()
                                    .prepare(
                                            write,
                                            access,
                                            owner,
                                            meter,
                                            shared.budget(),
                                            admission,
                                            replica,
                                            request.acks(),
                                            deadlineNanos,
                                            registration);
                        case Target.Remote other ->
                            remote == null || !isCharged
                                    ? misrouted(partition, remote == null ? other.notLeader() : overBudget())
                                    : remote.prepare(other.leader().leaderId(), prepared.size(), write.resume());
                        case Target.Unavailable(Failure failure) -> misrouted(partition, failure);
                    });
        }
        return prepared;
    }

    private Prepared misrouted(PartitionId partition, Failure failure) {
        return admission.inOrder(partition, WriteValidation.misrouted(failure));
    }

    /**
     * Starts a write after the caller's earlier ones. Calls must not be concurrent.
     *
     * @param pipeline the caller's pipeline for the write's partition
     * @param done called once, on any thread
     */
    void start(Prepared write, WritePipeline pipeline, Consumer<ProduceOutcome> done) {
        sequence.add(write.isExpensive(), () -> write.action().accept(pipeline, done));
    }

    /** Converts an outcome for the client, and counts it if it is an error. */
    Result<ProduceOutcome.Appended> report(ProduceOutcome outcome) {
        return switch (outcome) {
            case ProduceOutcome.Appended appended -> new Result.Ok<>(appended);
            case ProduceOutcome.Rejected(Failure failure) -> {
                shared.router().observer().onProduceError(failure.reason());
                yield new Result.Failed<>(failure);
            }
        };
    }
}
