package dev.balsa.testkit.control;

import com.google.gson.FieldNamingPolicy;
import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.Strictness;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.testkit.cluster.BrokerRpc;
import dev.balsa.testkit.json.Arguments;
import dev.balsa.testkit.json.ControlException;
import java.io.IOException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Serves the control API over HTTP, with a virtual thread per request. */
public final class ControlServer implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ControlServer.class);
    private static final int MAX_BODY_BYTES = 16 << 20;

    private final Gson gson = new GsonBuilder()
            .setFieldNamingPolicy(FieldNamingPolicy.LOWER_CASE_WITH_UNDERSCORES)
            .setStrictness(Strictness.STRICT)
            .disableHtmlEscaping()
            .serializeNulls()
            .create();
    private final ControlRoutes routes;
    private final HttpServer server;

    /**
     * Binds the port. Requests wait until {@link #start}.
     *
     * @param shutdown called for {@code POST /shutdown}; must not block
     */
    public ControlServer(TestKit kit, Runnable shutdown) throws IOException {
        // Otherwise the body of each response waits 40 ms for the acknowledgement of its headers.
        System.setProperty("sun.net.httpserver.nodelay", "true");
        routes = new ControlRoutes(kit, shutdown);
        try {
            server = HttpServer.create(kit.controlAddress(), 0);
        } catch (IOException e) {
            throw new IOException("cannot listen on " + kit.controlAddress() + ": " + e.getMessage(), e);
        }
        server.createContext("/", this::handle);
        server.setExecutor(Thread::startVirtualThread);
    }

    public void start() {
        server.start();
    }

    private void handle(HttpExchange exchange) throws IOException {
        try (exchange) {
            int status = 200;
            Object response;
            try {
                response = serve(exchange);
            } catch (RuntimeException e) {
                ControlException error = translate(e);
                status = error.code().status();
                response = Map.of("code", Arguments.nameOf(error.code()), "error", String.valueOf(error.getMessage()));
            }
            String body = response instanceof ControlRoutes.Html(String page) ? page : gson.toJson(response) + "\n";
            byte[] bytes = body.getBytes(StandardCharsets.UTF_8);
            exchange.getResponseHeaders()
                    .set(
                            "Content-Type",
                            response instanceof ControlRoutes.Html ? "text/html; charset=utf-8" : "application/json");
            exchange.sendResponseHeaders(status, bytes.length);
            exchange.getResponseBody().write(bytes);
        }
    }

    private Object serve(HttpExchange exchange) throws IOException {
        // Browsers add this header, and no web page may kill brokers.
        if (exchange.getRequestHeaders().containsKey("Origin")) {
            throw new ControlException(
                    ControlException.Code.FORBIDDEN, "web pages cannot use the control API; call it from the test");
        }
        JsonObject fields = parse(exchange.getRequestBody().readNBytes(MAX_BODY_BYTES + 1));
        String query = exchange.getRequestURI().getRawQuery();
        for (String pair : query == null || query.isEmpty() ? new String[0] : query.split("&", -1)) {
            String[] parts = pair.split("=", 2);
            fields.addProperty(decode(parts[0]), parts.length == 2 ? decode(parts[1]) : "");
        }
        return routes.serve(
                exchange.getRequestMethod(), exchange.getRequestURI().getPath(), new Arguments(fields));
    }

    private static String decode(String text) {
        return URLDecoder.decode(text, StandardCharsets.UTF_8);
    }

    private JsonObject parse(byte[] body) {
        if (body.length > MAX_BODY_BYTES) {
            throw ControlException.invalid(
                    "the body is larger than " + (MAX_BODY_BYTES >> 20) + " MiB; divide the request");
        }
        String text = new String(body, StandardCharsets.UTF_8);
        try {
            return text.isBlank()
                    ? new JsonObject()
                    : gson.fromJson(text, JsonElement.class).getAsJsonObject();
        } catch (JsonParseException | IllegalStateException e) {
            Matcher place = Pattern.compile("at line \\d+ column \\d+").matcher(String.valueOf(e.getMessage()));
            throw ControlException.invalid("the body " + Arguments.quoted(text) + " is not a JSON object"
                    + (place.find() ? ", " + place.group() : "") + "; send one, such as {\"topic\": \"orders\"}");
        }
    }

    /** Returns the error to report for an exception of an operation. */
    public static ControlException translate(RuntimeException thrown) {
        return switch (thrown) {
            case ControlException known -> known;
            case BrokerRpc.RpcException rejected ->
                rejected.isRetriable() || rejected.is(ErrorReason.TOPIC_EXISTS)
                        ? ControlException.conflict(String.valueOf(rejected.getMessage()))
                        : ControlException.invalid(String.valueOf(rejected.getMessage()));
            default -> {
                LOG.error("A control request has failed", thrown);
                yield new ControlException(
                        ControlException.Code.INTERNAL, thrown + "; please report this as a defect of Balsa");
            }
        };
    }

    /** Lets responses that are being written finish. */
    @Override
    public void close() {
        server.stop(1);
    }
}
