package dev.balsa.broker.http;

import com.google.protobuf.ByteString;
import dev.balsa.broker.api.memory.MemoryAccount;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.grpc.limits.CallLimiter;
import dev.balsa.broker.grpc.protocol.CallOrigin;
import dev.balsa.broker.http.json.BytesFormat;
import dev.balsa.broker.http.json.RecordFormats;
import io.grpc.Deadline;
import io.grpc.Status;
import java.io.IOException;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.server.Request;
import org.jspecify.annotations.Nullable;

/** Reads the options and the body of one call. Never blocks; not thread-safe. */
final class ApiRequest {
    private static final int SMALL_BODY_BYTES = 16 << 10;
    private static final int ENVELOPE_BYTES = 5;
    private static final Pattern TIMEOUT_MS = Pattern.compile("\\d{1,10}");
    private static final String QUERY_REMEDY =
            "the query may only set values, keys and headers to base64, text or json; send everything else in the body";

    private final Request request;
    private ByteString body = ByteString.EMPTY;
    private long readBytes;
    private long chargedBytes;
    private boolean hasStarted;
    private boolean hasEnded;

    ApiRequest(Request request) {
        this.request = request;
    }

    CallOrigin origin() {
        return CallOrigin.of(
                HttpLogins.host(request),
                "http",
                Objects.requireNonNullElse(request.getHeaders().get("Balsa-Client-Id"), ""));
    }

    @Nullable
    Deadline deadline() throws ApiError {
        String timeoutMs = request.getHeaders().get("Connect-Timeout-Ms");
        if (timeoutMs != null && !TIMEOUT_MS.matcher(timeoutMs).matches()) {
            throw ApiError.invalid("Connect-Timeout-Ms must be a number of up to 10 digits");
        }
        return timeoutMs == null ? null : Deadline.after(Long.parseLong(timeoutMs), TimeUnit.MILLISECONDS);
    }

    RecordFormats formats() throws ApiError {
        String query = request.getHttpURI().getQuery();
        if (query == null || query.isEmpty()) {
            return RecordFormats.CANONICAL;
        }
        Map<String, BytesFormat> chosen = new HashMap<>();
        for (String parameter : query.split("&", -1)) {
            if (!parameter.matches("(values|keys|headers)=(base64|text|json)")) {
                throw ApiError.invalid(QUERY_REMEDY);
            }
            String[] parts = parameter.split("=", 2);
            chosen.put(parts[0], BytesFormat.valueOf(parts[1].toUpperCase(Locale.ROOT)));
        }
        BytesFormat values = chosen.getOrDefault("values", BytesFormat.BASE64);
        BytesFormat others = values == BytesFormat.BASE64 ? values : BytesFormat.TEXT;
        return new RecordFormats(chosen.getOrDefault("keys", others), values, chosen.getOrDefault("headers", others));
    }

    /** Rejects a body that need not be read. */
    void checkHeaders(Framing framing) throws ApiError {
        String encoding =
                request.getHeaders().get(framing.hasEnvelopes() ? "Connect-Content-Encoding" : "Content-Encoding");
        if (encoding != null && !encoding.equalsIgnoreCase("identity")) {
            throw ApiError.rejected(
                    HttpStatus.NOT_IMPLEMENTED_501,
                    Status.Code.UNIMPLEMENTED,
                    "the only supported encoding is identity; send the request uncompressed");
        }
        checkSize(request.getLength());
    }

    /** Reads and charges what has arrived of the body. Returns whether that is all. */
    boolean read(MemoryAccount memory) throws ApiError, FailureException, IOException {
        hasStarted = true;
        for (ByteString chunk = readChunk(); chunk != null; chunk = readChunk()) {
            checkSize(readBytes);
            if (readBytes > SMALL_BODY_BYTES) {
                // Slow uploads must leave memory for the small requests of all listeners.
                memory.setPriority(MemoryAccount.Priority.LONG_POLL);
            }
            reserve(memory, chunk.size());
            chargedBytes += chunk.size();
            body = body.concat(chunk);
        }
        return hasEnded;
    }

    static void reserve(MemoryAccount memory, long bytes) throws FailureException {
        if (bytes > 0 && !memory.reserve(bytes)) {
            throw CallLimiter.throttled("in-flight requests on this broker use too much memory")
                    .toException();
        }
    }

    /** Returns the message of the whole body, which stays charged until {@link #release}. */
    ByteString takeMessage(Framing framing) throws ApiError {
        ByteString whole = body;
        body = ByteString.EMPTY;
        return framing.hasEnvelopes() ? unwrap(whole) : whole;
    }

    void release(MemoryAccount memory) {
        memory.release(chargedBytes);
    }

    /**
     * Skips what has arrived of the body, and returns whether the response may follow. Closing a socket with unread
     * bytes resets it, which can discard the response.
     */
    boolean discard() throws IOException {
        if (hasEnded || (!hasStarted && request.getHeaders().contains(HttpHeader.EXPECT))) {
            return true;
        }
        body = ByteString.EMPTY;
        while (readBytes <= 2L * HttpListener.MAX_BODY_BYTES) {
            if (readChunk() == null) {
                return hasEnded;
            }
        }
        return true;
    }

    /** Returns null if nothing has arrived, and after the end. */
    private @Nullable ByteString readChunk() throws IOException {
        Content.Chunk chunk = hasEnded ? null : request.read();
        if (chunk == null) {
            return null;
        }
        if (Content.Chunk.isFailure(chunk)) {
            throw new IOException("the body cannot be read", chunk.getFailure());
        }
        hasEnded = chunk.isLast();
        readBytes += chunk.remaining();
        ByteString bytes = ByteString.copyFrom(chunk.getByteBuffer());
        chunk.release();
        return bytes;
    }

    private static void checkSize(long sizeBytes) throws ApiError {
        if (sizeBytes > HttpListener.MAX_BODY_BYTES) {
            throw ApiError.rejected(
                    HttpStatus.PAYLOAD_TOO_LARGE_413,
                    Status.Code.INVALID_ARGUMENT,
                    "the body is larger than " + HttpListener.MAX_BODY_BYTES
                            + " bytes; divide the request, or use gRPC");
        }
    }

    private static ByteString unwrap(ByteString envelope) throws ApiError {
        if (envelope.size() < ENVELOPE_BYTES
                || envelope.byteAt(0) != 0
                || envelope.substring(1, ENVELOPE_BYTES).asReadOnlyByteBuffer().getInt()
                        != envelope.size() - ENVELOPE_BYTES) {
            throw ApiError.invalid(
                    "the body is not one uncompressed Connect envelope; without a Connect client, use Content-Type: application/json");
        }
        return envelope.substring(ENVELOPE_BYTES);
    }
}
