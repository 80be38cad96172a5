package dev.balsa.chaos.workload;

import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import dev.balsa.client.TopicPartition;
import dev.balsa.common.error.ErrorReason;

/** A conditional append in the history. It is also a query for the end offset, which a mismatch returns. */
record PendingAppend(PendingOperation send, PendingOperation query) {
    private static final FailedCall NO_MISMATCH = new FailedCall("no mismatch", true);

    static PendingAppend invoke(
            WorkloadContext context, int process, TopicPartition partition, long[] values, long expectedEnd) {
        String name = partition.toString();
        return new PendingAppend(
                context.invoke(process, Request.Send.conditional(name, values, expectedEnd)),
                context.invoke(process, new Request.End(name)));
    }

    void succeeded(Response.Sent sent) {
        send.succeeded(sent);
        query.rejected(NO_MISMATCH);
    }

    void mismatched(long endOffset, boolean isDefinite) {
        send.failed(new FailedCall(ErrorReason.END_OFFSET_MISMATCH.name(), isDefinite));
        query.succeeded(new Response.EndOffset(endOffset));
    }

    void failed(FailedCall failure) {
        send.failed(failure);
        query.rejected(failure);
    }
}
