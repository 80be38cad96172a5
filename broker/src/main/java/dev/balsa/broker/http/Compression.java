package dev.balsa.broker.http;

import dev.balsa.broker.api.memory.HttpBudget;
import java.nio.ByteBuffer;
import org.eclipse.jetty.compression.gzip.GzipCompression;
import org.eclipse.jetty.compression.gzip.GzipEncoderConfig;
import org.eclipse.jetty.compression.server.CompressionConfig;
import org.eclipse.jetty.compression.server.CompressionHandler;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.BufferUtil;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.compression.DeflaterPool;
import org.jspecify.annotations.Nullable;

/** Lets Jetty compress responses with gzip while the budget has room for its buffers, and otherwise bypasses it. */
final class Compression extends Handler.Wrapper {
    private static final int MIN_BYTES = 1 << 10;

    /** Jetty flushes a write completely only if its output fits the buffer, so this exceeds every write of a stream. */
    private static final int BUFFER_BYTES = 32 << 10;

    /** Two buffers, and zlib's state. That is outside the heap, but needs a bound too. */
    private static final long RESPONSE_BYTES = 2 * BUFFER_BYTES + (256 << 10);

    private static final int POOLED_DEFLATERS = 4;
    private static final int FASTEST = 1;

    private final HttpBudget budget;

    private Compression(HttpBudget budget, Handler handler) {
        super(handler);
        this.budget = budget;
    }

    static Handler around(Handler handler, HttpBudget budget) {
        var encoder = new GzipEncoderConfig();
        encoder.setBufferSize(BUFFER_BYTES);
        encoder.setCompressionLevel(FASTEST);
        encoder.setSyncFlush(true);
        var gzip = new GzipCompression();
        gzip.setDefaultEncoderConfig(encoder);
        gzip.setMinCompressSize(MIN_BYTES);
        gzip.setDeflaterPool(new DeflaterPool(POOLED_DEFLATERS, FASTEST, true));

        var compression = new CompressionHandler(new Compression(budget, handler));
        compression.putCompression(gzip);
        compression.putConfiguration(
                "/",
                CompressionConfig.builder()
                        .compressIncludeMethod("GET")
                        .compressIncludeMethod("POST")
                        .decompressExcludeEncoding(gzip.getEncodingName())
                        .build());
        return compression;
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback) throws Exception {
        // Jetty wraps the response only if the client accepts gzip.
        return super.handle(
                request,
                response instanceof Response.Wrapper compressing ? new Choice(request, compressing) : response,
                callback);
    }

    /** Decides at the first write, so that a waiting call holds no buffer. */
    private final class Choice extends Response.Wrapper {
        private final Response.Wrapper compressing;
        private @Nullable Response chosen;

        Choice(Request request, Response.Wrapper compressing) {
            super(request, compressing);
            this.compressing = compressing;
        }

        @Override
        public void write(boolean last, @Nullable ByteBuffer content, Callback callback) {
            if (chosen == null) {
                boolean isSmall = last && BufferUtil.length(content) < MIN_BYTES;
                chosen = !isSmall && reserve() ? compressing : compressing.getWrapped();
            }
            chosen.write(last, content, callback);
        }

        private boolean reserve() {
            String type = getHeaders().get(HttpHeader.CONTENT_TYPE);
            // Connect negotiates the compression of streams with headers of its own.
            if (Framing.CONNECT_JSON.responseType.equals(type)
                    || Framing.CONNECT_PROTO.responseType.equals(type)
                    || !budget.tryReserveBuffer(
                            RESPONSE_BYTES,
                            Framing.JSON_LINES.responseType.equals(type)
                                    ? HttpBudget.Buffer.STREAM_COMPRESSION
                                    : HttpBudget.Buffer.COMPRESSION)) {
                return false;
            }
            Request.addCompletionListener(getRequest(), _ -> budget.releaseBuffer(RESPONSE_BYTES));
            return true;
        }
    }
}
