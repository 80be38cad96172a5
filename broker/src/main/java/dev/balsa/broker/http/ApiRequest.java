package dev.balsa.broker.http;

import com.google.protobuf.ByteString;
import dev.balsa.broker.api.memory.MemoryAccount;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.grpc.limits.CallLimiter;
import dev.balsa.broker.http.json.BytesFormat;
import dev.balsa.broker.http.json.RecordFormats;
import dev.balsa.broker.peer.protocol.CallOrigin;
import io.grpc.Deadline;
import io.grpc.Status;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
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

/** Reads the options and the body of one call. Blocking; confined to the call's thread. */
final class ApiRequest {
    private static final int CHUNK_BYTES = 16 << 10;
    private static final int ENVELOPE_BYTES = 5;
    private static final Duration BODY_TIMEOUT = Duration.ofSeconds(30);
    private static final Pattern TIMEOUT_MS = Pattern.compile("\\d{1,10}");
    private static final String QUERY_REMEDY =
            "the query may only set values, keys and headers to base64, text or json; send everything else in the body";

    private final Request request;
    private final InputStream body;
    private long readBytes;

    ApiRequest(Request request) {
        this.request = request;
        body = Content.Source.asInputStream(request);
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

    /** Reads the message. The body is charged as it arrives; the caller releases {@link #readBytes}. */
    ByteString read(Framing framing, MemoryAccount memory) throws ApiError, FailureException, IOException {
        String encoding =
                request.getHeaders().get(framing.hasEnvelopes() ? "Connect-Content-Encoding" : "Content-Encoding");
        if (encoding != null && !encoding.equalsIgnoreCase("identity")) {
            throw ApiError.rejected(
                    HttpStatus.NOT_IMPLEMENTED_501,
                    Status.Code.UNIMPLEMENTED,
                    "the only supported encoding is identity; send the request uncompressed");
        }
        checkSize(request.getLength());
        ByteString.Output bytes = ByteString.newOutput();
        byte[] chunk = new byte[CHUNK_BYTES];
        for (int count = readChunk(chunk); count >= 0; count = readChunk(chunk)) {
            checkSize(readBytes);
            if (readBytes > CHUNK_BYTES) {
                // Slow uploads must leave memory for the small requests of all listeners.
                memory.setPriority(MemoryAccount.Priority.LONG_POLL);
            }
            if (!memory.reserve(count)) {
                throw CallLimiter.throttled("in-flight requests on this broker use too much memory")
                        .toException();
            }
            bytes.write(chunk, 0, count);
        }
        return framing.hasEnvelopes() ? unwrap(bytes.toByteString()) : bytes.toByteString();
    }

    long readBytes() {
        return readBytes;
    }

    /** Skips the rest of the body. Closing a socket with unread bytes resets it, which can discard the response. */
    void discard() throws IOException {
        if (readBytes == 0 && request.getHeaders().contains(HttpHeader.EXPECT)) {
            return;
        }
        byte[] chunk = new byte[CHUNK_BYTES];
        int count = 0;
        while (count >= 0 && readBytes <= 2L * HttpListener.MAX_BODY_BYTES) {
            count = readChunk(chunk);
        }
    }

    private int readChunk(byte[] chunk) throws IOException {
        int count = body.read(chunk);
        if (count > 0 && System.nanoTime() - request.getHeadersNanoTime() > BODY_TIMEOUT.toNanos()) {
            throw new IOException("the body did not arrive within " + BODY_TIMEOUT.toSeconds() + " s");
        }
        readBytes += Math.max(0, count);
        return count;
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
