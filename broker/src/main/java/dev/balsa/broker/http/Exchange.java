package dev.balsa.broker.http;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.function.Consumer;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpVersion;
import org.eclipse.jetty.io.AbstractEndPoint;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.HttpStream;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.jspecify.annotations.Nullable;

/**
 * The network side of one call, without blocking and alike for HTTP/1 and HTTP/2. Only {@link #hasStalled} is
 * thread-safe.
 */
final class Exchange {
    /** For the whole body, and for each write. */
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private final Request request;
    private final Response response;
    private final Callback completion;
    private final EndPoint socket;
    private final boolean isHttp1;
    private final long startNanos = System.nanoTime();
    private Consumer<Throwable> onFailure = _ -> {};
    private @Nullable HttpStream stream;
    private long idleTimeoutMs;
    private @Nullable DisconnectWatch watch;
    private volatile boolean hasFailed;
    private volatile boolean isReading;
    private volatile boolean isWriting;
    private volatile long writeStartNanos;

    Exchange(Request request, Response response, Callback completion) {
        this.request = request;
        this.response = response;
        this.completion = completion;
        socket = request.getConnectionMetaData().getConnection().getEndPoint();
        isHttp1 = request.getConnectionMetaData().getHttpVersion() != HttpVersion.HTTP_2;
    }

    Request request() {
        return request;
    }

    Response response() {
        return response;
    }

    String address() {
        return String.valueOf(socket.getRemoteSocketAddress());
    }

    /**
     * Suspends Jetty's idle timeout, which could expire just as a long poll begins to write, and fail that write.
     *
     * @param listener learns on any thread that the client has left, and must not block
     */
    void takeOver(Consumer<Throwable> listener) {
        onFailure = cause -> {
            hasFailed = true;
            listener.accept(cause);
        };
        request.addFailureListener(onFailure);
        request.addHttpStreamWrapper(current -> {
            stream = current;
            idleTimeoutMs = current.getIdleTimeout();
            current.setIdleTimeout(0);
            return current;
        });
    }

    /** Runs the task once more of the body can be read. */
    void awaitInput(Runnable task) {
        isReading = true;
        request.demand(() -> {
            isReading = false;
            task.run();
        });
    }

    boolean isReading() {
        return isReading;
    }

    /** Call it once the body has been read. Returns false if the client has left already. */
    boolean watchConnection() {
        if (isHttp1 && socket instanceof AbstractEndPoint endPoint) {
            watch = new DisconnectWatch(endPoint, onFailure);
            watch.start();
        }
        return !hasFailed;
    }

    void write(boolean isLast, ByteBuffer bytes, Runnable onWritten) {
        if (isLast && watch != null) {
            watch.stop();
        }
        closeIfCrowded(request, response);
        writeStartNanos = System.nanoTime();
        isWriting = true;
        response.write(
                isLast,
                bytes,
                Callback.from(
                        () -> {
                            isWriting = false;
                            onWritten.run();
                        },
                        onFailure));
    }

    /** Busy connections are never idle, so they would keep probes from connecting. */
    static void closeIfCrowded(Request request, Response response) {
        if (!response.isCommitted()
                && request.getConnectionMetaData().getHttpVersion() != HttpVersion.HTTP_2
                && BudgetedConnector.chargeOf(request).isCrowded()) {
            response.getHeaders().put(HttpFields.CONNECTION_CLOSE);
        }
    }

    boolean hasStalled(long nowNanos) {
        return (isReading && nowNanos - startNanos > TIMEOUT.toNanos())
                || (isWriting && nowNanos - writeStartNanos > TIMEOUT.toNanos());
    }

    /** @param failure closes an HTTP/1 connection, and resets an HTTP/2 stream */
    void close(@Nullable Throwable failure) {
        if (watch != null) {
            watch.stop();
        }
        if (failure != null) {
            completion.failed(new Request.Handler.AbortException(failure));
            return;
        }
        if (isHttp1 && stream != null) {
            stream.setIdleTimeout(idleTimeoutMs);
        }
        if (watch != null && watch.hasDroppedInput()) {
            socket.close();
        }
        completion.succeeded();
    }
}
