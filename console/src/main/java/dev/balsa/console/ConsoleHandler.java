package dev.balsa.console;

import dev.balsa.broker.api.Futures;
import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.http.BrokerAccess;
import dev.balsa.broker.http.NodeAccess;
import dev.balsa.common.error.ErrorReason;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.zip.GZIPOutputStream;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/** Maps HTTP requests to {@link Assets} and {@link Routes}. Blocks its thread until the response is ready. */
final class ConsoleHandler extends Handler.Abstract {
    /** Trusted Types make the browser reject any string that a script tries to insert as markup. */
    private static final String CONTENT_SECURITY_POLICY = "default-src 'none'; script-src 'self'; style-src 'self';"
            + " img-src 'self'; connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none';"
            + " require-trusted-types-for 'script'; trusted-types 'none'";

    private static final Duration TIMEOUT = Duration.ofSeconds(8);
    private static final int MIN_COMPRESSED_BYTES = 8 << 10;

    record ErrorBody(String reason, String message) {}

    private record Reply(int status, String mediaType, byte[] body) {
        static Reply error(int status, String reason, String message) {
            return new Reply(status, Route.JSON, Json.encode(new ErrorBody(reason, message)));
        }
    }

    private final NodeAccess node;
    private final OriginGuard guard;
    private final Assets assets = new Assets();

    ConsoleHandler(NodeAccess node, OriginGuard guard) {
        this.node = node;
        this.guard = guard;
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback) throws IOException {
        String path = Request.getPathInContext(request);
        boolean isApi = path.startsWith("/api/");
        Assets.Asset asset = isApi ? null : assets.find(path);
        if (!isApi && asset == null) {
            return false;
        }
        HttpFields.Mutable headers = response.getHeaders();
        headers.put("Content-Security-Policy", CONTENT_SECURITY_POLICY)
                .put("X-Content-Type-Options", "nosniff")
                .put("Cross-Origin-Resource-Policy", "same-origin")
                .put("Referrer-Policy", "same-origin")
                .put(HttpHeader.CACHE_CONTROL, isApi ? "no-store" : "no-cache")
                .put(HttpHeader.VARY, HttpHeader.ACCEPT_ENCODING.asString());
        // Another site may link to the page, which holds no data.
        Optional<String> rejection = guard.checkHost(request.getHeaders())
                .or(() -> isApi ? guard.checkOrigin(request.getMethod(), request.getHeaders()) : Optional.empty());
        Reply reply;
        if (rejection.isPresent()) {
            reply = Reply.error(HttpStatus.FORBIDDEN_403, "FORBIDDEN", rejection.get());
        } else {
            reply = asset == null ? serveRoute(path, request, headers) : serveAsset(asset, request, headers);
        }
        send(reply, request, response, callback);
        return true;
    }

    private static Reply serveAsset(Assets.Asset asset, Request request, HttpFields.Mutable headers) {
        if (!request.getMethod().equals("GET") && !request.getMethod().equals("HEAD")) {
            return methodNotAllowed("GET, HEAD", headers);
        }
        headers.put(HttpHeader.ETAG, asset.etag());
        return asset.etag().equals(request.getHeaders().get(HttpHeader.IF_NONE_MATCH))
                ? new Reply(HttpStatus.NOT_MODIFIED_304, asset.mediaType(), new byte[0])
                : new Reply(HttpStatus.OK_200, asset.mediaType(), asset.content());
    }

    private Reply serveRoute(String path, Request request, HttpFields.Mutable headers) throws IOException {
        Route route = Routes.find(path);
        if (route == null) {
            return Reply.error(HttpStatus.NOT_FOUND_404, "NOT_FOUND", "the console has no such route; reload the page");
        }
        if (!route.method().equals(request.getMethod())) {
            return methodNotAllowed(route.method(), headers);
        }
        BrokerAccess broker = node.broker();
        if (broker == null) {
            return Reply.error(
                    HttpStatus.SERVICE_UNAVAILABLE_503,
                    "STARTING",
                    "this node is not serving: "
                            + String.join("; ", node.status().problems()));
        }
        RequestContext context;
        try {
            context = broker.context(request, TIMEOUT);
        } catch (FailureException e) {
            return failed(e.failure(), broker, request, headers);
        }
        Map<String, String> parameters = new HashMap<>();
        Request.extractQueryParameters(request).forEach(field -> parameters.put(field.getName(), field.getValue()));
        ByteBuffer bytes = route.changesState() ? Content.Source.asByteBuffer(request) : ByteBuffer.allocate(0);
        String body;
        try {
            body = StandardCharsets.UTF_8.newDecoder().decode(bytes).toString();
        } catch (CharacterCodingException e) {
            return Reply.error(
                    HttpStatus.BAD_REQUEST_400, "INVALID_REQUEST", "the body is not valid UTF-8; send JSON in UTF-8");
        }
        var call = new Call(broker.api(), context, new Query(path, parameters, body), false);
        try {
            byte[] content = call.serve();
            if (route.mediaType().equals(Route.BINARY)) {
                headers.put("Content-Disposition", "attachment");
            }
            return new Reply(HttpStatus.OK_200, route.mediaType(), content);
        } catch (FailureException | RuntimeException e) {
            return failed(Futures.failure(e), broker, request, headers);
        }
    }

    private static Reply failed(Failure failure, BrokerAccess broker, Request request, HttpFields.Mutable headers) {
        int status = broker.rejectionStatus(failure, request, headers).orElse(status(failure.reason()));
        return Reply.error(status, failure.reason().name(), failure.message());
    }

    private static Reply methodNotAllowed(String allowed, HttpFields.Mutable headers) {
        headers.put(HttpHeader.ALLOW, allowed);
        return Reply.error(HttpStatus.METHOD_NOT_ALLOWED_405, "METHOD_NOT_ALLOWED", "use " + allowed);
    }

    private static int status(ErrorReason reason) {
        return switch (reason) {
            case UNKNOWN_TOPIC, UNKNOWN_PARTITION, UNKNOWN_BROKER, UNKNOWN_GROUP, UNKNOWN_TRANSACTIONAL_ID ->
                HttpStatus.NOT_FOUND_404;
            case INTERNAL -> HttpStatus.INTERNAL_SERVER_ERROR_500;
            default -> reason.isRetriable() ? HttpStatus.SERVICE_UNAVAILABLE_503 : HttpStatus.BAD_REQUEST_400;
        };
    }

    private static void send(Reply reply, Request request, Response response, Callback callback) throws IOException {
        byte[] body = reply.body();
        if (body.length >= MIN_COMPRESSED_BYTES
                && !reply.mediaType().equals(Route.BINARY)
                && request.getHeaders()
                        .getQualityCSV(HttpHeader.ACCEPT_ENCODING)
                        .contains("gzip")) {
            var compressed = new ByteArrayOutputStream();
            try (OutputStream gzip = new GZIPOutputStream(compressed)) {
                gzip.write(body);
            }
            body = compressed.toByteArray();
            response.getHeaders().put(HttpHeader.CONTENT_ENCODING, "gzip");
        }
        response.setStatus(reply.status());
        response.getHeaders().put(HttpHeader.CONTENT_TYPE, reply.mediaType());
        response.write(true, ByteBuffer.wrap(body), callback);
    }
}
