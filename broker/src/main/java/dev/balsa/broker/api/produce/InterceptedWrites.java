package dev.balsa.broker.api.produce;

import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.intercept.InjectedError;
import dev.balsa.broker.api.intercept.InterceptedRequest.Operation;
import dev.balsa.broker.api.intercept.Interception;
import dev.balsa.broker.api.intercept.RequestInterceptor.Batch;
import dev.balsa.broker.api.intercept.RequestInterceptor.Effect;
import dev.balsa.broker.api.produce.WriteValidation.Prepared;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.BatchLimit;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.partition.produce.ProduceOutcome;
import dev.balsa.broker.partition.produce.WritePipeline;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;

/** Shows one produce request to the interceptor, and withholds its outcomes until that has seen all of them. */
final class InterceptedWrites {
    private record Completed(
            PartitionId partition, ProduceOutcome outcome, WritePipeline pipeline, Consumer<ProduceOutcome> done) {}

    private final Interception.Call call;
    private final List<ProduceApi.Write> writes;
    private final Consumer<Throwable> onLost;

    /** @param onLost must end the request with this error; called before the writes report their outcomes */
    InterceptedWrites(
            Interception interception, RequestContext context, ProduceApi.Request request, Consumer<Throwable> onLost) {
        this.writes = request.writes();
        this.onLost = onLost;
        this.call = interception.begin(
                context,
                Operation.PRODUCE,
                writes.stream().map(write -> write.partition().topic()).toList(),
                "",
                Objects.requireNonNullElse(request.transactionalId(), ""),
                switch (request.acks()) {
                    case NONE -> 0;
                    case LEADER -> 1;
                    case QUORUM -> -1;
                });
    }

    /** @param prepare prepares the writes once the request may take effect */
    CompletableFuture<List<Prepared>> prepare(Function<InjectedError, CompletableFuture<List<Prepared>>> prepare) {
        return call.onRequest(writes.stream().map(InterceptedWrites::copy).toList())
                .thenCompose(prepare)
                .thenApply(this::withheld);
    }

    private static Batch copy(ProduceApi.Write write) {
        byte[] bytes;
        try {
            ByteBuffer batch = write.payload().batch(BatchLimit.HIGHEST).duplicate();
            bytes = new byte[batch.remaining()];
            batch.get(bytes);
        } catch (FailureException reportedByValidation) {
            bytes = new byte[0];
        }
        return new Batch(write.partition().topic(), write.partition().partition(), bytes);
    }

    private List<Prepared> withheld(List<Prepared> prepared) {
        List<Prepared> wrapped = new ArrayList<>();
        List<CompletableFuture<Completed>> outcomes = new ArrayList<>();
        for (Prepared write : prepared) {
            PartitionId partition = writes.get(wrapped.size()).partition();
            CompletableFuture<Completed> completed = new CompletableFuture<>();
            outcomes.add(completed);
            wrapped.add(new Prepared(
                    write.isExpensive(),
                    (pipeline, done) -> write.action()
                            .accept(
                                    pipeline,
                                    outcome -> completed.complete(new Completed(partition, outcome, pipeline, done)))));
        }
        var _ = Futures.all(outcomes).thenAccept(this::respond);
        return wrapped;
    }

    private void respond(List<Completed> all) {
        var _ = call.onResponse(all.stream().map(this::effect).toList()).whenComplete((error, thrown) -> {
            if (thrown != null) {
                onLost.accept(Futures.cause(thrown));
            }
            for (Completed write : all) {
                Failure failure =
                        error == null ? null : error.of(write.partition().topic());
                if (failure != null) {
                    write.pipeline().fail();
                }
                write.done().accept(failure == null ? write.outcome() : new ProduceOutcome.Rejected(failure));
            }
        });
    }

    private Effect effect(Completed write) {
        PartitionId id = write.partition();
        return switch (write.outcome()) {
            case ProduceOutcome.Appended appended ->
                call.effect(
                        id.topic(),
                        id.partition(),
                        appended.baseOffset(),
                        appended.lastOffset() + 1,
                        appended.duplicate() ? 0 : appended.leaderEpoch());
            case ProduceOutcome.Rejected(Failure failure) -> call.failed(id.topic(), id.partition(), failure);
        };
    }
}
