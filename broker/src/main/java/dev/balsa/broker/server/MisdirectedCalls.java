package dev.balsa.broker.server;

import dev.balsa.broker.grpc.CallerVerification;
import dev.balsa.broker.grpc.protocol.CallOrigin;
import dev.balsa.broker.security.WrongPortLog;
import io.grpc.Grpc;
import io.grpc.HandlerRegistry;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerMethodDefinition;
import org.jspecify.annotations.Nullable;

/** Logs calls that have reached the wrong one of the two gRPC listeners. It does not change their outcome. */
final class MisdirectedCalls {
    private MisdirectedCalls() {}

    /** For the peer listener. */
    static ServerInterceptor ofClients(WrongPortLog log) {
        return new ServerInterceptor() {
            @Override
            public <Q, R> ServerCall.Listener<Q> interceptCall(
                    ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
                if (call.getMethodDescriptor().getFullMethodName().startsWith("balsa.v1.")
                        && !CallerVerification.namesCaller(headers)
                        && !CallOrigin.isForwarded(headers)) {
                    log.report(
                            WrongPortLog.Listener.GRPC,
                            WrongPortLog.Listener.PEER,
                            call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR));
                }
                return next.startCall(call, headers);
            }
        };
    }

    /** For the methods that the client listener lacks. */
    static HandlerRegistry ofBrokers(WrongPortLog log) {
        return new HandlerRegistry() {
            @Override
            public @Nullable ServerMethodDefinition<?, ?> lookupMethod(String method, @Nullable String authority) {
                if (method.startsWith("balsa.internal.")) {
                    log.report(WrongPortLog.Listener.PEER, WrongPortLog.Listener.GRPC, null);
                }
                return null;
            }
        };
    }
}
