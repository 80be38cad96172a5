package dev.balsa.client.group;

import dev.balsa.client.net.BrokerFailure;
import dev.balsa.proto.v1.Reason;
import io.grpc.Status;
import org.jspecify.annotations.Nullable;

/**
 * Binds a client to the first cluster that responds, since its positions and transactions mean nothing in another one.
 * Shared by the application and heartbeat threads.
 */
public final class ClusterBinding {
    private volatile String id = "";
    private volatile @Nullable BrokerFailure mismatch;

    /** Records the cluster id of a response; an empty one is ignored. */
    public synchronized void observe(String clusterId) {
        if (id.isEmpty()) {
            id = clusterId;
        } else if (!clusterId.isEmpty() && !clusterId.equals(id)) {
            mismatch = new BrokerFailure(
                    Reason.REASON_WRONG_CLUSTER,
                    Status.Code.FAILED_PRECONDITION,
                    "the brokers now belong to cluster " + clusterId + ", but this client has used cluster " + id
                            + "; close it and create a new one",
                    true,
                    null,
                    0);
        }
    }

    /** Returns the id to send with requests; empty before the first response. */
    public String id() {
        return id;
    }

    /** Returns the permanent error once another cluster has responded, and otherwise null. */
    public @Nullable BrokerFailure mismatch() {
        return mismatch;
    }
}
