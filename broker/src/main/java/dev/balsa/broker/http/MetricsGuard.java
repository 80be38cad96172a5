package dev.balsa.broker.http;

import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.access.Enforcement;
import dev.balsa.broker.config.BrokerConfig;
import dev.balsa.broker.config.BrokerKeys;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.limit.Holder;
import dev.balsa.broker.security.ListenerSecuritySettings;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.Resource;
import java.time.Duration;
import java.util.ArrayList;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/** Requires a login and DESCRIBE on the cluster for a scrape, since metrics name topics and groups. */
final class MetricsGuard extends Handler.Abstract {
    private static final Duration TIMEOUT = Duration.ofSeconds(8);

    private final String path;
    private final NodeAccess node;
    private final Scrapes scrapes;

    MetricsGuard(String path, NodeAccess node, Scrapes scrapes) {
        this.scrapes = scrapes;
        this.path = path;
        this.node = node;
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback) {
        if (!path.equals(Request.getPathInContext(request))) {
            return false;
        }
        BrokerConfig config = node.config();
        boolean admitsEveryClient = Enforcement.of(config) == Enforcement.OFF
                && ListenerSecuritySettings.ofHttp(config, new ArrayList<>()).allowsAnonymous();
        if (admitsEveryClient || config.get(BrokerKeys.METRICS_ANONYMOUS_ENABLE)) {
            scrapes.serve(Holder.beforeLogin(HttpLogins.host(request)), request, response, callback);
            return true;
        }
        BrokerAccess broker = node.broker();
        if (broker == null) {
            return reject(
                    HttpStatus.SERVICE_UNAVAILABLE_503,
                    "this node cannot authorize a scrape until it has started; see /readyz",
                    response,
                    callback);
        }
        // No thread and no room for scrapes is taken until the client is authorized.
        var _ = broker.logins().logIn(request, TIMEOUT).whenComplete((principal, thrown) -> {
            try {
                if (thrown != null) {
                    throw Futures.failure(thrown).toException();
                }
                RequestContext context = broker.context(principal, request, TIMEOUT);
                broker.api().access().of(context).require(AclOperation.DESCRIBE, Resource.CLUSTER);
                scrapes.serve(Holder.of(principal.name(), context.clientHost()), request, response, callback);
            } catch (FailureException e) {
                int status = broker.rejectionStatus(e.failure(), request, response.getHeaders())
                        .orElse(HttpStatus.SERVICE_UNAVAILABLE_503);
                reject(status, e.failure().message(), response, callback);
            } catch (RuntimeException e) {
                callback.failed(e);
            }
        });
        return true;
    }

    private static boolean reject(int status, String message, Response response, Callback callback) {
        ReadOnlyHandler.send(ReadOnlyHandler.Reply.text(status, message), response, callback);
        return true;
    }

    @Override
    protected void doStop() throws Exception {
        scrapes.close();
        super.doStop();
    }
}
