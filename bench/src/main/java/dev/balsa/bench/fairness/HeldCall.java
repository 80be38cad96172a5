package dev.balsa.bench.fairness;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * An HTTP request, which need not be complete.
 *
 * @param isFinished whether the client ends its stream after the body
 */
public record HeldCall(String method, String path, Map<String, String> headers, ByteString body, boolean isFinished) {
    public static HeldCall get(String path) {
        return new HeldCall("GET", path, Map.of(), ByteString.EMPTY, true);
    }

    public static HeldCall json(String fullMethodName, String json) {
        return new HeldCall(
                "POST",
                "/" + fullMethodName,
                Map.of("content-type", "application/json"),
                ByteString.copyFromUtf8(json),
                true);
    }

    public static HeldCall grpc(String fullMethodName, ByteString message) {
        return grpc(fullMethodName, message, message.size());
    }

    /** @param announcedBytes the length that the message claims to have */
    public static HeldCall grpc(String fullMethodName, ByteString message, int announcedBytes) {
        byte[] prefix =
                ByteBuffer.allocate(5).put((byte) 0).putInt(announcedBytes).array();
        return new HeldCall(
                "POST",
                "/" + fullMethodName,
                Map.of("content-type", "application/grpc", "te", "trailers"),
                ByteString.copyFrom(prefix).concat(message),
                true);
    }

    /** Returns the value of an {@code authorization} header. */
    public static String basicLogin(String user, String password) {
        return "Basic " + Base64.getEncoder().encodeToString((user + ":" + password).getBytes(StandardCharsets.UTF_8));
    }

    public HeldCall with(String header, String value) {
        Map<String, String> all = new LinkedHashMap<>(headers);
        all.put(header, value);
        return new HeldCall(method, path, all, body, isFinished);
    }

    /** Returns a call that stops after this many bytes of the body, or after all of them. */
    public HeldCall unfinishedAfter(int bytes) {
        return new HeldCall(method, path, headers, body.substring(0, Math.min(bytes, body.size())), false);
    }
}
