package dev.balsa.client.net;

import com.google.protobuf.Message;
import dev.balsa.proto.v1.FetchRequest;

/** Adapts the requests for a leader to a broker that forwards them. */
final class Forwarding {
    private Forwarding() {}

    /** Returns whether the request continues or closes a fetch session, which only the leader has. */
    static boolean needsSession(Object request) {
        return request instanceof FetchRequest fetch && fetch.getSession().getEpoch() != 0;
    }

    @SuppressWarnings("unchecked") // A builder builds the type that it came from.
    static <Q> Q allow(Q request) {
        Message.Builder builder = ((Message) request).toBuilder();
        var noForward = builder.getDescriptorForType().findFieldByName("no_forward");
        if (noForward != null) {
            builder.clearField(noForward);
        }
        if (builder instanceof FetchRequest.Builder fetch) {
            fetch.clearSession().clearRack().clearConsistency();
        }
        return (Q) builder.build();
    }
}
