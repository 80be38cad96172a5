package dev.balsa.broker.http;

import dev.balsa.broker.api.memory.FairExecutor;
import dev.balsa.broker.http.ReadOnlyHandler.Reply;
import dev.balsa.broker.http.metrics.NodeMetrics;
import dev.balsa.broker.limit.Holder;
import dev.balsa.broker.limit.Occupants;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/**
 * Runs authorized scrapes on threads of their own, and bounds the responses in memory. When there is no room, the
 * oldest scrape of the largest holder gives way, so a client that reads nothing cannot stop monitoring. Thread-safe.
 */
final class Scrapes implements AutoCloseable {
    private static final int MAX_RESPONSES = 4;
    private static final int MAX_WAITING = 32;
    /** A response that is still unread after this time gives way to another scrape of the same holder. */
    private static final Duration GRACE_PERIOD = Duration.ofSeconds(1);

    private final NodeMetrics metrics;
    private final ExecutorService threads = CallThreads.pool("balsa-http-scrape-", MAX_RESPONSES);
    private final FairExecutor turns = new FairExecutor(threads, MAX_RESPONSES / 2);
    private final Occupants<Scrape> waiting = new Occupants<>();
    private final Occupants<Scrape> responding = new Occupants<>();

    Scrapes(NodeMetrics metrics) {
        this.metrics = metrics;
    }

    void serve(Holder holder, Request request, Response response, Callback callback) {
        Scrape displaced = null;
        synchronized (this) {
            if (waiting.size() >= MAX_WAITING) {
                displaced = waiting.ofLargest().getFirst();
                waiting.remove(displaced);
            }
            waiting.put(new Scrape(holder, request, response, callback), holder.name());
        }
        if (displaced != null) {
            ReadOnlyHandler.send(
                    Reply.text(HttpStatus.SERVICE_UNAVAILABLE_503, "too many scrapes are waiting; retry shortly"),
                    displaced.response,
                    displaced.callback);
        }
        // The new scrape inherits the turn of one that it has displaced, which bounds the executor's queue.
        if (displaced == null || !displaced.holder.name().equals(holder.name())) {
            turns.forSequence(new Object(), () -> holder).execute(() -> runNextOf(holder));
        }
    }

    private void runNextOf(Holder holder) {
        Scrape scrape;
        synchronized (this) {
            if (waiting.of(holder.name()).isEmpty()) {
                return;
            }
            scrape = waiting.of(holder.name()).getFirst();
            waiting.remove(scrape);
        }
        try {
            makeRoomFor(scrape);
            ReadOnlyHandler.respond(
                    scrape.request, this::collect, scrape.response, Callback.from(scrape::end, scrape::abort));
            scrape.writtenNanos = System.nanoTime();
            scrape.isWriting = true;
        } catch (IOException | RuntimeException e) {
            scrape.abort(e);
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
            scrape.abort(stopping);
        }
    }

    private void makeRoomFor(Scrape scrape) throws InterruptedException {
        Scrape displaced = null;
        synchronized (this) {
            while (responding.size() >= MAX_RESPONSES) {
                displaced = responding.ofLargest().stream()
                        .filter(other -> other.isWriting
                                && (System.nanoTime() - other.writtenNanos >= GRACE_PERIOD.toNanos()
                                        || !responding
                                                .displacedBy(scrape.holder.name())
                                                .isEmpty()))
                        .findFirst()
                        .orElse(null);
                if (displaced == null) {
                    TimeUnit.NANOSECONDS.timedWait(this, GRACE_PERIOD.toNanos() / 10);
                } else {
                    responding.remove(displaced);
                }
            }
            responding.put(scrape, scrape.holder.name());
        }
        if (displaced != null) {
            displaced.abort(new Request.Handler.AbortException("the client has not read its scrape"));
        }
    }

    private Reply collect() throws IOException {
        var body = new ByteArrayOutputStream();
        metrics.write(body);
        return new Reply(HttpStatus.OK_200, NodeMetrics.CONTENT_TYPE, body.toByteArray());
    }

    private synchronized void release(Scrape scrape) {
        responding.remove(scrape);
        notifyAll();
    }

    @Override
    public void close() {
        threads.shutdownNow();
    }

    private final class Scrape {
        final Holder holder;
        final Request request;
        final Response response;
        final Callback callback;
        final AtomicBoolean hasEnded = new AtomicBoolean();
        volatile boolean isWriting;
        volatile long writtenNanos;

        Scrape(Holder holder, Request request, Response response, Callback callback) {
            this.holder = holder;
            this.request = request;
            this.response = response;
            this.callback = callback;
        }

        void end() {
            release(this);
            if (!hasEnded.getAndSet(true)) {
                callback.succeeded();
            }
        }

        void abort(Throwable cause) {
            release(this);
            if (!hasEnded.getAndSet(true)) {
                callback.failed(cause);
            }
        }
    }
}
