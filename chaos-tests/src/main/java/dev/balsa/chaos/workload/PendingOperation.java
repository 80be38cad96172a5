package dev.balsa.chaos.workload;

import dev.balsa.chaos.history.HistoryRecorder;
import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;

/** An invoked operation of the history. Exactly one of its methods records the outcome. */
record PendingOperation(HistoryRecorder history, int process, long id, Request request) {
    void succeeded(Response response) {
        history.succeeded(process, id, request, response);
    }

    /** Records the failure of a change, which may have taken effect unless the broker ruled that out. */
    void failed(FailedCall failure) {
        if (failure.isDefinite()) {
            rejected(failure);
        } else {
            unknown(failure);
        }
    }

    /** Records a failure without effect, as that of any query is. */
    void rejected(FailedCall failure) {
        history.rejected(process, id, request, failure.reason());
    }

    void unknown(FailedCall failure) {
        history.unknown(process, id, request, failure.reason());
    }
}
