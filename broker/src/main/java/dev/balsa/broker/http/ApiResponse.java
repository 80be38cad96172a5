package dev.balsa.broker.http;

import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import dev.balsa.broker.http.json.RecordFormats;
import dev.balsa.broker.http.json.ResponsePrinter;
import java.io.BufferedOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.zip.GZIPOutputStream;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.server.Response;

/** Writes the messages and the outcome of one call. Blocks while the client does not read. */
final class ApiResponse {
    private static final int BUFFER_BYTES = 16 << 10;
    private static final int END_OF_STREAM = 2;

    private final Response response;
    private final Framing framing;
    private final DataOutputStream out;

    ApiResponse(Response response, Framing framing) {
        this.response = response;
        this.framing = framing;
        out = new DataOutputStream(new BufferedOutputStream(Content.Sink.asOutputStream(response), BUFFER_BYTES));
        response.getHeaders().put(HttpHeader.CONTENT_TYPE, framing.responseType);
    }

    void send(Descriptor type, ByteString message, RecordFormats formats) throws IOException {
        if (framing.hasEnvelopes()) {
            // Encoding twice avoids a buffer for the JSON, which can be many times larger than the message.
            var counter = new DataOutputStream(OutputStream.nullOutputStream());
            encode(type, message, formats, counter);
            out.write(0);
            out.writeInt(counter.size());
        }
        encode(type, message, formats, out);
        if (framing.isStream()) {
            out.flush();
        }
    }

    /** Sends the only message of a unary call with gzip. */
    void sendCompressed(Descriptor type, ByteString message, RecordFormats formats) throws IOException {
        response.getHeaders().put(HttpHeader.CONTENT_ENCODING, "gzip");
        try (var gzip = new BufferedOutputStream(new GZIPOutputStream(out), BUFFER_BYTES)) {
            encode(type, message, formats, gzip);
        }
    }

    private void encode(Descriptor type, ByteString message, RecordFormats formats, OutputStream to)
            throws IOException {
        if (framing.isJson()) {
            ResponsePrinter.print(type, message, formats, to);
            to.write('\n');
        } else {
            message.newInput().transferTo(to);
        }
    }

    void complete() throws IOException {
        if (framing.hasEnvelopes()) {
            writeLast(new JsonObject());
        }
        out.close();
    }

    /** Whether an error can still be reported by the HTTP status. A Connect stream always has status 200. */
    boolean hasOpenStatus() {
        return !framing.hasEnvelopes() && !response.isCommitted();
    }

    void fail(ApiError error, int httpStatus) throws IOException {
        if (hasOpenStatus()) {
            response.setStatus(httpStatus);
            response.getHeaders().put(HttpHeader.CONTENT_TYPE, Framing.JSON.responseType);
            writeLast(error.toJson());
        } else {
            var end = new JsonObject();
            end.add("error", error.toJson());
            writeLast(end);
        }
        out.close();
    }

    private void writeLast(JsonObject json) throws IOException {
        byte[] line = (json + "\n").getBytes(StandardCharsets.UTF_8);
        if (framing.hasEnvelopes()) {
            out.write(END_OF_STREAM);
            out.writeInt(line.length);
        }
        out.write(line);
    }
}
