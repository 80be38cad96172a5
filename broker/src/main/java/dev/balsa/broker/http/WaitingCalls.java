package dev.balsa.broker.http;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import dev.balsa.broker.http.json.WireFields;
import java.io.IOException;

/**
 * Recognizes waiting calls by their descriptors, so that they can be rejected before they have any effect. A call that
 * waits for another reason is recognized by its duration, in {@link ApiCall}.
 */
final class WaitingCalls {
    private WaitingCalls() {}

    /** Whether the method streams, or the request sets a field whose name ends with {@code wait_ms}. */
    static boolean asksToWait(MethodDescriptor method, ByteString request) {
        try {
            for (FieldDescriptor field : method.getInputType().getFields()) {
                if (field.getName().endsWith("wait_ms")
                        && WireFields.isNonZero(method.getInputType(), request, field.getName())) {
                    return true;
                }
            }
            return method.isServerStreaming();
        } catch (IOException malformed) {
            // The service rejects it at once.
            return false;
        }
    }
}
