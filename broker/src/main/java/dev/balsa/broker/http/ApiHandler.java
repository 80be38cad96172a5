package dev.balsa.broker.http;

import com.google.protobuf.Descriptors.MethodDescriptor;
import dev.balsa.broker.api.memory.HttpBudget;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.security.WrongPortLog;
import dev.balsa.common.error.ErrorReason;
import io.grpc.Status;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpMethod;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.server.handler.CrossOriginHandler;
import org.eclipse.jetty.util.Callback;

/** Routes {@code POST /balsa.v1.SERVICE/METHOD}, and admits the calls. */
final class ApiHandler extends Handler.Abstract {
    private static final Pattern PATH = Pattern.compile("/balsa\\.[\\w.]+Service\\b.*|/balsa\\.v1\\b.*");
    private static final long CHECK_INTERVAL_MS = 500;
    private static final Duration PREFLIGHT_MAX_AGE = Duration.ofMinutes(10);
    private static final Set<String> REQUEST_HEADERS = Set.of(
            "Authorization",
            "Content-Type",
            "Balsa-Client-Id",
            "Connect-Protocol-Version",
            "Connect-Timeout-Ms",
            "X-User-Agent");

    private final NodeAccess node;
    private final HttpBudget budget;
    private final WrongPortLog wrongPorts;
    private final OriginGuard guard;
    private final CallThreads threads = CallThreads.start();
    private final Set<ApiCall> calls = ConcurrentHashMap.newKeySet();

    private ApiHandler(NodeAccess node, HttpBudget budget, WrongPortLog wrongPorts) {
        this.node = node;
        this.budget = budget;
        this.wrongPorts = wrongPorts;
        guard = OriginGuard.of(node.config());
    }

    /** Returns a handler for the paths of the API, which alone are open to {@code http.allowed.origins}. */
    static Handler create(NodeAccess node, HttpBudget budget, WrongPortLog wrongPorts) {
        var api = new ApiHandler(node, budget, wrongPorts);
        return new Handler.Wrapper(api.guard.origins().isEmpty() ? api : api.withCors()) {
            @Override
            public boolean handle(Request request, Response response, Callback callback) throws Exception {
                return PATH.matcher(Request.getPathInContext(request)).matches()
                        && super.handle(request, response, callback);
            }
        };
    }

    private Handler withCors() {
        var cors = new CrossOriginHandler();
        cors.setAllowedOriginPatterns(
                guard.origins().stream().map(Pattern::quote).collect(Collectors.toSet()));
        // A page must send credentials of its own, and cannot borrow those that the browser keeps for the console.
        cors.setAllowCredentials(false);
        cors.setAllowedMethods(Set.of(HttpMethod.POST.asString()));
        cors.setAllowedHeaders(REQUEST_HEADERS);
        cors.setPreflightMaxAge(PREFLIGHT_MAX_AGE);
        cors.setHandler(this);
        return cors;
    }

    @Override
    protected void doStart() throws Exception {
        var _ = threads.timer()
                .scheduleWithFixedDelay(this::checkCalls, CHECK_INTERVAL_MS, CHECK_INTERVAL_MS, TimeUnit.MILLISECONDS);
        super.doStart();
    }

    private void checkCalls() {
        long nowNanos = System.nanoTime();
        calls.forEach(call -> call.check(nowNanos));
        budget.closeBloatedConnections();
    }

    @Override
    protected void doStop() throws Exception {
        threads.close();
        super.doStop();
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback) {
        response.getHeaders()
                .put(HttpHeader.CACHE_CONTROL, "no-store")
                .put("X-Content-Type-Options", "nosniff")
                .put("Cross-Origin-Resource-Policy", "same-origin");
        try {
            ApiCall.Route route = route(request, response);
            var call = new ApiCall(route, new Exchange(request, response, callback), budget, threads, calls::remove);
            calls.add(call);
            call.start();
        } catch (ApiError e) {
            reject(e, new ApiRequest(request), request, response, callback);
        }
        return true;
    }

    /** The connection counts as idle meanwhile, so a client that stalls here takes no room from others. */
    private static void reject(
            ApiError error, ApiRequest input, Request request, Response response, Callback callback) {
        try {
            if (input.discard()) {
                Exchange.closeIfCrowded(request, response);
                response.write(true, ApiResponse.rejection(response, error), callback);
            } else {
                request.demand(() -> reject(error, input, request, response, callback));
            }
        } catch (IOException e) {
            callback.failed(new AbortException(e));
        }
    }

    private ApiCall.Route route(Request request, Response response) throws ApiError {
        HttpFields headers = request.getHeaders();
        if (String.valueOf(headers.get(HttpHeader.CONTENT_TYPE)).matches("application/grpc(\\+.*)?")) {
            wrongPorts.report(
                    WrongPortLog.Listener.GRPC,
                    WrongPortLog.Listener.HTTP,
                    request.getConnectionMetaData().getRemoteSocketAddress());
            throw ApiError.rejected(
                    HttpStatus.UNSUPPORTED_MEDIA_TYPE_415,
                    Status.Code.INVALID_ARGUMENT,
                    "this is the broker's HTTP port; connect a gRPC client to the port of its option listener");
        }
        Optional<String> rejection = guard.checkHost(request).or(() -> guard.checkOrigin(request));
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
        return new ApiCall.Route(broker, method, framing);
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
