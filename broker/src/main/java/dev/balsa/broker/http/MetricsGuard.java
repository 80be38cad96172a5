package dev.balsa.broker.http;

import dev.balsa.broker.api.access.Enforcement;
import dev.balsa.broker.config.BrokerConfig;
import dev.balsa.broker.config.BrokerKeys;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.security.ListenerSecuritySettings;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.Resource;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/** Requires a login and DESCRIBE on the cluster for a scrape, since metrics name topics and groups. */
final class MetricsGuard extends Handler.Wrapper {
    private static final Duration TIMEOUT = Duration.ofSeconds(8);

    private final String path;
    private final NodeAccess node;

    MetricsGuard(String path, NodeAccess node, Handler scrapes) {
        super(scrapes);
        this.path = path;
        this.node = node;
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback) throws Exception {
        if (!path.equals(Request.getPathInContext(request))) {
            return false;
        }
        BrokerConfig config = node.config();
        boolean admitsEveryClient = Enforcement.of(config) == Enforcement.OFF
                && ListenerSecuritySettings.ofHttp(config, new ArrayList<>()).allowsAnonymous();
        if (admitsEveryClient || config.get(BrokerKeys.METRICS_ANONYMOUS_ENABLE)) {
            return super.handle(request, response, callback);
        }
        BrokerAccess broker = node.broker();
        if (broker == null) {
            return reject(
                    HttpStatus.SERVICE_UNAVAILABLE_503,
                    "this node cannot authorize a scrape until it has started; see /readyz",
                    response,
                    callback);
        }
        try {
            broker.api().access().of(broker.context(request, TIMEOUT)).require(AclOperation.DESCRIBE, Resource.CLUSTER);
        } catch (FailureException e) {
            int status = broker.rejectionStatus(e.failure(), request, response.getHeaders())
                    .orElse(HttpStatus.SERVICE_UNAVAILABLE_503);
            return reject(status, e.failure().message(), response, callback);
        }
        return super.handle(request, response, callback);
    }

    private static boolean reject(int status, String message, Response response, Callback callback) {
        ReadOnlyHandler.Reply reply = ReadOnlyHandler.Reply.text(status, message);
        response.setStatus(status);
        response.getHeaders().put(HttpHeader.CONTENT_TYPE, reply.contentType());
        response.write(true, ByteBuffer.wrap(reply.body()), callback);
        return true;
    }
}
