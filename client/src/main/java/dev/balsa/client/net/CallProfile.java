package dev.balsa.client.net;

import dev.balsa.proto.v1.AcknowledgeRequest;
import dev.balsa.proto.v1.FetchRequest;
import dev.balsa.proto.v1.GetMetadataRequest;
import dev.balsa.proto.v1.GroupHeartbeatRequest;
import dev.balsa.proto.v1.ProduceRequest;
import dev.balsa.proto.v1.ReceiveRequest;
import io.grpc.MethodDescriptor;
import java.util.regex.Pattern;

/**
 * What to expect of a call.
 *
 * @param waitMs the time for which the broker may hold the response back
 * @param uploadBytes the size of a request that may be large; otherwise 0
 * @param isDownload whether the response may be large, so that the timeout counts from its latest byte
 * @param fetchBytes the size limit of a fetch that could be repeated with a lower one; otherwise 0
 */
record CallProfile(long waitMs, int uploadBytes, boolean isDownload, int fetchBytes) {
    /** For streams and probes. */
    static final CallProfile NEVER_OVERDUE = new CallProfile(Ticker.NEVER, 0, false);

    private static final Pattern REPEATABLE = Pattern.compile("(Get|List|Describe|Find|Fetch|Init).*|CheckStop|Produce"
            + "|GroupHeartbeat|LeaveGroup|CommitOffsets|Receive|Acknowledge|EndTransaction|WriteTransaction");

    private CallProfile(long waitMs, int uploadBytes, boolean isDownload) {
        this(waitMs, uploadBytes, isDownload, 0);
    }

    /**
     * Returns whether a call may be repeated while the first attempt is still running. The client uses the unary
     * {@code Produce} only for idempotent writes.
     */
    static boolean isRepeatable(MethodDescriptor<?, ?> method) {
        String name = method.getBareMethodName();
        return name != null && REPEATABLE.matcher(name).matches();
    }

    static CallProfile of(Object request) {
        if (request instanceof FetchRequest fetch) {
            boolean canShrink = fetch.getMaxBytes() > Math.max(TransferWindow.INITIAL_BYTES, fetch.getMinBytes());
            return new CallProfile(fetch.getMaxWaitMs(), 0, true, canShrink ? fetch.getMaxBytes() : 0);
        } else if (request instanceof ReceiveRequest receive) {
            return new CallProfile(receive.getWaitMs(), 0, true);
        } else if (request instanceof GroupHeartbeatRequest heartbeat) {
            return new CallProfile(heartbeat.getMaxWaitMs(), 0, false);
        } else if (request instanceof ProduceRequest produce) {
            return new CallProfile(0, produce.getSerializedSize(), false);
        } else if (request instanceof AcknowledgeRequest acknowledge) {
            return new CallProfile(0, acknowledge.getSerializedSize(), false);
        }
        return new CallProfile(0, 0, request instanceof GetMetadataRequest);
    }
}
