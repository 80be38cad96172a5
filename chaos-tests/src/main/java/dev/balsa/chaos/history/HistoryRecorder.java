package dev.balsa.chaos.history;

/** Records the events of a run in call order. */
public interface HistoryRecorder {
    /** Records an invocation; call before sending the request. Returns the operation id for its completion. */
    long invoked(int process, Request request);

    /** Records a success; call after the response arrives. Each operation completes exactly once. */
    default void succeeded(int process, long operation, Request request, Response response) {
        event(new HistoryEvent.Succeeded(process, operation, request.function(), response));
    }

    /** Records a definite failure: the operation did not and will never take effect. */
    default void rejected(int process, long operation, Request request, String error) {
        event(new HistoryEvent.Rejected(process, operation, request.function(), error));
    }

    /** Records a failure after which the operation may have taken effect, or still may. */
    default void unknown(int process, long operation, Request request, String error) {
        event(new HistoryEvent.Unknown(process, operation, request.function(), error));
    }

    /** Records any event but an invocation. */
    void event(HistoryEvent event);
}
