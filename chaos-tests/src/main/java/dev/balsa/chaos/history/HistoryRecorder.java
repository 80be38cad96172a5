package dev.balsa.chaos.history;

/** Records the events of a run in call order. */
public interface HistoryRecorder {
    /** Records an invocation; call before sending the request. Returns the operation id for its completion. */
    long invoked(int process, Request request);

    /** Records a success; call after the response arrives. Each operation completes exactly once. */
    void succeeded(int process, long operation, Request request, Response response);

    /** Records a definite failure: the operation did not and will never take effect. */
    void rejected(int process, long operation, Request request, String error);

    /** Records a failure after which the operation may have taken effect, or still may. */
    void unknown(int process, long operation, Request request, String error);

    /** Records an event that is not part of an operation. */
    void event(HistoryEvent event);
}
