package dev.balsa.broker.grpc;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.grpc.protocol.GrpcErrors;
import dev.balsa.broker.peer.VerifiedDirectories;
import dev.balsa.common.error.ErrorReason;
import io.grpc.ClientInterceptor;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.stub.MetadataUtils;

/**
 * Rejects calls from a node that rollback detection has not admitted. A copy of a data directory has the cluster id
 * and the incarnation of its original, and could otherwise register its own address or end transactions.
 *
 * <p>Calls that name no caller pass: probes and recovery verify their peers themselves, and health
 * reports change nothing. Thread-safe.
 */
public final class CallerVerification implements ServerInterceptor {
    private static final long RETRY_MS = 100;
    private static final Metadata.Key<String> NODE_ID =
            Metadata.Key.of("balsa-node-id", Metadata.ASCII_STRING_MARSHALLER);
    private static final Metadata.Key<String> START_ID =
            Metadata.Key.of("balsa-start-id", Metadata.ASCII_STRING_MARSHALLER);

    private final VerifiedDirectories verified;

    public CallerVerification(VerifiedDirectories verified) {
        this.verified = verified;
    }

    /** Returns the interceptor that names one start of a node as the caller. */
    public static ClientInterceptor caller(int nodeId, long startId) {
        Metadata headers = new Metadata();
        headers.put(NODE_ID, Integer.toString(nodeId));
        headers.put(START_ID, Long.toString(startId));
        return MetadataUtils.newAttachHeadersInterceptor(headers);
    }

    public static boolean namesCaller(Metadata headers) {
        return headers.containsKey(NODE_ID);
    }

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        String nodeId = headers.get(NODE_ID);
        String startId = headers.get(START_ID);
        if (nodeId == null
                || startId == null
                || verified.isAdmitted(Integer.parseInt(nodeId), Long.parseLong(startId))) {
            return next.startCall(call, headers);
        }
        return GrpcErrors.reject(
                call,
                Failure.of(
                                ErrorReason.NO_LEADER,
                                "the data directory of node " + nodeId
                                        + " has not been verified; try again, or stop that node if it is a copy")
                        .withRetryAfterMs(RETRY_MS));
    }
}
