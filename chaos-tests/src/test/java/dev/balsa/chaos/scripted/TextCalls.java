package dev.balsa.chaos.scripted;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import dev.balsa.broker.grpc.protocol.GrpcErrors;
import dev.balsa.chaos.simulated.ScriptedCluster;
import dev.balsa.chaos.workload.FailedCall;
import dev.balsa.proto.v1.ConfigServiceGrpc;
import dev.balsa.proto.v1.PartitionError;
import io.grpc.CallOptions;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Future;
import java.util.function.Supplier;

/** Sends requests in protobuf's text format to one broker. */
record TextCalls(ScriptedCluster cluster, int via) {
    /** Returns calls to the running broker with the lowest id. */
    static TextCalls of(ScriptedCluster cluster) {
        return new TextCalls(cluster, cluster.running().getFirst());
    }

    /** Sends the request once. */
    <Q, R> R send(MethodDescriptor<Q, R> method, String text) {
        return ClientCalls.blockingUnaryCall(
                cluster.via(via).channel(), method, CallOptions.DEFAULT, parse(method, text));
    }

    /** Sends the request once, with a user's principal. */
    <Q, R> R sendAs(String user, MethodDescriptor<Q, R> method, String text) {
        return ClientCalls.blockingUnaryCall(
                cluster.via(via).as(user).channel(), method, CallOptions.DEFAULT, parse(method, text));
    }

    /** Sends the request without waiting for the response. */
    <Q, R> Future<R> start(MethodDescriptor<Q, R> method, String text) {
        return ClientCalls.futureUnaryCall(
                cluster.via(via).channel().newCall(method, CallOptions.DEFAULT), parse(method, text));
    }

    /** Retries as a client does: only while the request fails with a retriable error. */
    <R> R call(MethodDescriptor<?, R> method, String text) {
        Supplier<R> outcome = cluster.retry(() -> {
            try {
                R response = send(method, text);
                return () -> response;
            } catch (StatusRuntimeException failure) {
                if (GrpcErrors.ofForwarded(failure, 0).reason().isRetriable()) {
                    throw failure;
                }
                return () -> {
                    throw failure;
                };
            }
        });
        return outcome.get();
    }

    /** Retries until neither the request nor any part of it fails. */
    <R> R untilAccepted(MethodDescriptor<?, R> method, String text) {
        return cluster.retry(() -> {
            R response = send(method, text);
            assertEquals(Set.of(), errorsIn(response), response::toString);
            return response;
        });
    }

    /** Sends the request once, and returns the reasons of all errors in its status or its response. */
    Set<String> errors(MethodDescriptor<?, ?> method, String text) {
        return errors(start(method, text));
    }

    Set<String> errors(Future<?> call) {
        cluster.await("the call ends", call::isDone);
        return call.state() == Future.State.SUCCESS
                ? errorsIn(call.resultNow())
                : Set.of(FailedCall.of((StatusRuntimeException) call.exceptionNow())
                        .reason());
    }

    /** @param type TOPIC, GROUP or BROKER */
    void setOption(String type, String name, String option, String value) {
        var _ = call(
                ConfigServiceGrpc.getAlterConfigsMethod(),
                "type: CONFIG_RESOURCE_TYPE_%s name: '%s' changes {name: '%s' value: '%s'}"
                        .formatted(type, name, option, value));
    }

    private static Set<String> errorsIn(Object value) {
        Set<String> reasons = new TreeSet<>();
        if (value instanceof PartitionError error) {
            reasons.add(error.getReason());
        } else if (value instanceof Message message) {
            message.getAllFields().values().forEach(field -> reasons.addAll(errorsIn(field)));
        } else if (value instanceof List<?> list) {
            list.forEach(element -> reasons.addAll(errorsIn(element)));
        }
        return reasons;
    }

    private static <Q> Q parse(MethodDescriptor<Q, ?> method, String text) {
        var marshaller = (MethodDescriptor.PrototypeMarshaller<Q>) method.getRequestMarshaller();
        Message.Builder builder =
                ((Message) Objects.requireNonNull(marshaller.getMessagePrototype())).newBuilderForType();
        try {
            TextFormat.merge(text, builder);
        } catch (TextFormat.ParseException e) {
            throw new IllegalArgumentException(method.getFullMethodName() + ": " + text, e);
        }
        return marshaller.getMessageClass().cast(builder.build());
    }
}
