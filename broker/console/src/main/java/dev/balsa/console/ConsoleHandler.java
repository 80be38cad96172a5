package dev.balsa.console;

import dev.balsa.broker.http.OriginGuard;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/** Serves the {@link Assets}. The pages get their data from the broker's public HTTP API. */
final class ConsoleHandler extends Handler.Abstract {
    /** Trusted Types make the browser reject any string that a script tries to insert as markup. */
    private static final String CONTENT_SECURITY_POLICY = "default-src 'none'; script-src 'self'; style-src 'self';"
            + " img-src 'self'; connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none';"
            + " require-trusted-types-for 'script'; trusted-types 'none'";

    private record Reply(int status, String mediaType, byte[] body) {
        static Reply error(int status, String message) {
            return new Reply(status, "text/plain; charset=utf-8", message.getBytes(StandardCharsets.UTF_8));
        }
    }

    private final OriginGuard guard;
    private final Assets assets = new Assets();

    ConsoleHandler(OriginGuard guard) {
        this.guard = guard;
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback) {
        Assets.Asset asset = assets.find(Request.getPathInContext(request));
        if (asset == null) {
            return false;
        }
        HttpFields.Mutable headers = response.getHeaders();
        headers.put("Content-Security-Policy", CONTENT_SECURITY_POLICY)
                .put("X-Content-Type-Options", "nosniff")
                .put("Cross-Origin-Resource-Policy", "same-origin")
                .put("Referrer-Policy", "same-origin")
                .put(HttpHeader.CACHE_CONTROL, "no-cache");
        // Another site may link to the page, which holds no data.
        Reply reply = guard.checkHost(request)
                .map(rejection -> Reply.error(HttpStatus.FORBIDDEN_403, rejection))
                .orElseGet(() -> serveAsset(asset, request, headers));
        send(reply, response, callback);
        return true;
    }

    private static Reply serveAsset(Assets.Asset asset, Request request, HttpFields.Mutable headers) {
        if (!request.getMethod().equals("GET") && !request.getMethod().equals("HEAD")) {
            headers.put(HttpHeader.ALLOW, "GET, HEAD");
            return Reply.error(HttpStatus.METHOD_NOT_ALLOWED_405, "use GET or HEAD");
        }
        headers.put(HttpHeader.ETAG, asset.etag());
        return asset.etag().equals(request.getHeaders().get(HttpHeader.IF_NONE_MATCH))
                ? new Reply(HttpStatus.NOT_MODIFIED_304, asset.mediaType(), new byte[0])
                : new Reply(HttpStatus.OK_200, asset.mediaType(), asset.content());
    }

    private static void send(Reply reply, Response response, Callback callback) {
        response.setStatus(reply.status());
        response.getHeaders().put(HttpHeader.CONTENT_TYPE, reply.mediaType());
        response.write(true, ByteBuffer.wrap(reply.body()), callback);
    }
}
