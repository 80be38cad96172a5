package dev.balsa.chaos.workload;

import dev.balsa.broker.api.Result;
import dev.balsa.broker.queue.api.ShareFetchApi;
import java.util.function.Consumer;

/** A connection to the share sessions of one broker. Only the thread of its client may use it. */
public interface ShareConnection {
    /** The time within which the broker notices a {@link #close}. */
    int MAX_CLOSE_DELAY_MS = 3_000;

    /** Calls back on the client's thread, or never if the broker's process has ended. */
    void send(ShareFetchApi.Request request, Consumer<Result<ShareFetchApi.Response>> then);

    /** Cancels the last request and ends the connection's sessions, once the broker notices. */
    void close();
}
