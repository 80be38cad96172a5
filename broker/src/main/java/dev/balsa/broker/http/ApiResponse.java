package dev.balsa.broker.http;

import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import dev.balsa.broker.api.memory.HttpBudget;
import dev.balsa.broker.http.json.RecordFormats;
import dev.balsa.broker.http.json.ResponsePrinter;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.server.Response;
import org.jspecify.annotations.Nullable;

/**
 * Encodes the messages and the outcome of one call, a piece at a time, so that a slow client holds little more than the
 * serialized message. Not thread-safe.
 */
final class ApiResponse {
    /** The charge of every call covers pieces of this size. */
    private static final int SMALL_PIECE_BYTES = 1 << 10;

    private static final int PIECE_BYTES = 16 << 10;
    /** A piece of JSON may exceed its size a little. */
    private static final int PIECE_CHARGE_BYTES = PIECE_BYTES + PIECE_BYTES / 2;

    private static final int ENVELOPE_BYTES = 5;
    private static final byte END_OF_STREAM = 2;

    private final Response response;
    private final Framing framing;
    private final HttpBudget budget;

    // What is left to send, in this order.
    private ByteString before = ByteString.EMPTY;
    private @Nullable ResponsePrinter printer;
    private ByteString after = ByteString.EMPTY;

    private boolean hasBuffer;

    ApiResponse(Response response, Framing framing, HttpBudget budget) {
        this.response = response;
        this.framing = framing;
        this.budget = budget;
        response.getHeaders().put(HttpHeader.CONTENT_TYPE, framing.responseType);
    }

    /** Responds to a request that has not become a call. Returns the body. */
    static ByteBuffer rejection(Response response, ApiError error) {
        response.setStatus(error.httpStatus());
        response.getHeaders().put(HttpHeader.CONTENT_TYPE, Framing.JSON.responseType);
        return ByteBuffer.wrap(line(error.toJson()).toByteArray());
    }

    /** Only while nothing is left to send. */
    void add(Descriptor type, ByteString message, RecordFormats formats) throws IOException {
        hasBuffer = message.size() > SMALL_PIECE_BYTES / 4
                && budget.tryReserveBuffer(PIECE_CHARGE_BYTES, HttpBudget.Buffer.OUTPUT);
        if (framing.isJson()) {
            printer = new ResponsePrinter(type, message, formats);
        } else {
            after = message;
        }
        if (framing.hasEnvelopes()) {
            // Encoding twice avoids a buffer for the JSON, which can be many times larger than the message.
            before = envelope(
                    (byte) 0, framing.isJson() ? ResponsePrinter.size(type, message, formats) : message.size());
        }
    }

    /** Adds the end of a call that has succeeded. */
    void complete() {
        if (framing.hasEnvelopes()) {
            addLast(new JsonObject());
        }
    }

    /** Whether an error can still be reported by the HTTP status. A Connect stream always has status 200. */
    boolean hasOpenStatus() {
        return !framing.hasEnvelopes() && !response.isCommitted();
    }

    /** Adds the end of a call that has failed. */
    void fail(ApiError error, int httpStatus) {
        if (hasOpenStatus()) {
            response.setStatus(httpStatus);
            response.getHeaders().put(HttpHeader.CONTENT_TYPE, Framing.JSON.responseType);
            addLast(error.toJson());
        } else {
            var end = new JsonObject();
            end.add("error", error.toJson());
            addLast(end);
        }
    }

    private void addLast(JsonObject json) {
        ByteString line = line(json);
        after = after.concat(
                framing.hasEnvelopes() ? envelope(END_OF_STREAM, line.size()).concat(line) : line);
    }

    private static ByteString line(JsonObject json) {
        return ByteString.copyFromUtf8(json + "\n");
    }

    private static ByteString envelope(byte flags, int length) {
        return ByteString.copyFrom(
                ByteBuffer.allocate(ENVELOPE_BYTES).put(flags).putInt(length).flip());
    }

    boolean hasMore() {
        return printer != null || !before.isEmpty() || !after.isEmpty();
    }

    /** Returns the next piece, which is empty if nothing is left. */
    ByteBuffer next() throws IOException {
        int pieceBytes = hasBuffer ? PIECE_BYTES : SMALL_PIECE_BYTES;
        ByteString piece = before;
        before = ByteString.EMPTY;
        if (printer != null) {
            piece = piece.concat(printer.next(pieceBytes));
            printer = printer.hasNext() ? printer : null;
        } else {
            int count = Math.min(pieceBytes, after.size());
            piece = piece.concat(after.substring(0, count));
            after = after.substring(count);
        }
        return ByteBuffer.wrap(piece.toByteArray());
    }

    /** Call it once a message has been written, and at the end. */
    void releaseBuffer() {
        if (hasBuffer) {
            hasBuffer = false;
            budget.releaseBuffer(PIECE_CHARGE_BYTES);
        }
    }
}
