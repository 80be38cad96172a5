package dev.balsa.broker.api;

/** Flow control and termination of a streaming response. Implemented by each front end; must not block. */
public interface ResponseStream {
    /** Whether another response can be sent without buffering. */
    boolean isReady();
    /** Sets the handler to run whenever the stream becomes ready. Called once, while the stream is being opened. */
    void onReady(Runnable handler);
    /** Reports whether the broker is waiting for the client to read. A stalled client may be evicted. */
    void setStalled(boolean stalled);
    /** Ends the stream successfully. */
    void complete();
    /** Ends the stream with an error. Anything but a {@code FailureException} is a bug in the broker. */
    void fail(Throwable error);
}
