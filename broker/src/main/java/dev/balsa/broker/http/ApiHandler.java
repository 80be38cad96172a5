package dev.balsa.broker.http;

import com.google.protobuf.Descriptors.MethodDescriptor;
import dev.balsa.broker.api.memory.HttpCallBudget;
import dev.balsa.broker.error.Failure;
import dev.balsa.common.error.ErrorReason;
import io.grpc.Status;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.eclipse.jetty.http.HttpException;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpMethod;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.io.EofException;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Routes {@code POST /balsa.v1.SERVICE/METHOD}. Each call runs on a virtual thread, so that waiting for records or for
 * the client takes none of Jetty's threads. The connection limit bounds their number.
 */
final class ApiHandler extends Handler.Abstract {
    private static final Logger LOG = LoggerFactory.getLogger(ApiHandler.class);
    private static final Pattern PATH = Pattern.compile("/balsa\\.[\\w.]+Service\\b.*|/balsa\\.v1\\b.*");

    private final NodeAccess node;
    private final OriginGuard guard;
    private final ThreadFactory threads =
            Thread.ofVirtual().name("balsa-http-call").factory();
    private final ScheduledThreadPoolExecutor deadlines = new ScheduledThreadPoolExecutor(1, threads);

    ApiHandler(NodeAccess node) {
        this.node = node;
        guard = OriginGuard.of(node.config());
        deadlines.setRemoveOnCancelPolicy(true);
    }

    @Override
    protected void doStop() throws Exception {
        deadlines.shutdownNow();
        super.doStop();
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback) {
        if (!PATH.matcher(Request.getPathInContext(request)).matches()) {
            return false;
        }
        response.getHeaders()
                .put(HttpHeader.CACHE_CONTROL, "no-store")
                .put("X-Content-Type-Options", "nosniff")
                .put("Cross-Origin-Resource-Policy", "same-origin");
        // Busy connections never time out, so they would keep probes from connecting.
        if (request.getConnectionMetaData()
                        .getConnector()
                        .getConnectedEndPoints()
                        .size()
                > HttpCallBudget.MAX_CALLS) {
            response.getHeaders().put(HttpFields.CONNECTION_CLOSE);
        }
        // A long poll is not idle. The timeout still fails a read or write that makes no progress.
        request.addIdleTimeoutListener(_ -> false);
        threads.newThread(() -> serve(request, response, callback)).start();
        return true;
    }

    private void serve(Request request, Response response, Callback callback) {
        try {
            try {
                route(request, response).run();
            } catch (ApiError e) {
                new ApiRequest(request).discard();
                new ApiResponse(response, Framing.JSON).fail(e, e.httpStatus());
            }
            callback.succeeded();
        } catch (IOException | InterruptedException | RuntimeException e) {
            // Jetty reports a malformed body as an unchecked HttpException.
            if (e instanceof RuntimeException && !(e instanceof HttpException) && isRunning()) {
                LOG.error("Failed to serve an HTTP call", e);
            }
            request.getConnectionMetaData().getConnection().getEndPoint().close();
            callback.failed(new EofException(e));
        }
    }

    private ApiCall route(Request request, Response response) throws ApiError {
        HttpFields headers = request.getHeaders();
        Optional<String> rejection = guard.checkHost(headers).or(() -> guard.checkOrigin(headers));
        if (rejection.isPresent()) {
            throw ApiError.rejected(HttpStatus.FORBIDDEN_403, Status.Code.PERMISSION_DENIED, rejection.get());
        }
        if (!HttpMethod.POST.is(request.getMethod())) {
            response.getHeaders().put(HttpHeader.ALLOW, "POST");
            throw ApiError.rejected(
                    HttpStatus.METHOD_NOT_ALLOWED_405,
                    Status.Code.UNIMPLEMENTED,
                    "every call is a POST; with curl, add --json '{}'");
        }
        BrokerAccess broker = node.broker();
        if (broker == null || broker.services().isShutDown()) {
            throw ApiError.of(Failure.of(
                    broker == null ? ErrorReason.NO_LEADER : ErrorReason.SHUTTING_DOWN,
                    "this node is not serving: "
                            + String.join("; ", node.status().problems()) + "; retry, or use another broker"));
        }
        MethodDescriptor method = find(
                Request.getPathInContext(request).substring(1),
                broker.services().methods());
        Framing framing = Framing.of(headers.get(HttpHeader.CONTENT_TYPE), method.isServerStreaming())
                .orElseThrow(() -> ApiError.rejected(
                        HttpStatus.UNSUPPORTED_MEDIA_TYPE_415,
                        Status.Code.INVALID_ARGUMENT,
                        "the call needs Content-Type: application/json; with curl, use --json instead of -d"));
        return new ApiCall(broker, method, framing, request, response, deadlines);
    }

    private static MethodDescriptor find(String name, Map<String, MethodDescriptor> methods) throws ApiError {
        MethodDescriptor method = methods.get(name);
        if (method != null) {
            return method;
        }
        Map<String, String> byService = methods.values().stream()
                .collect(Collectors.groupingBy(
                        each -> each.getService().getFullName(),
                        TreeMap::new,
                        Collectors.mapping(MethodDescriptor::getName, Collectors.joining(", "))));
        String siblings = byService.get(name.split("/", 2)[0]);
        throw ApiError.rejected(
                HttpStatus.NOT_FOUND_404,
                Status.Code.UNIMPLEMENTED,
                siblings == null
                        ? "there is no such service; use one of " + String.join(", ", byService.keySet())
                        : "this service has no such method over HTTP; use one of " + siblings);
    }
}
