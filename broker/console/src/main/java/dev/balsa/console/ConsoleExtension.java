package dev.balsa.console;

import dev.balsa.broker.http.HttpExtension;
import dev.balsa.broker.http.NodeAccess;
import dev.balsa.broker.http.OriginGuard;
import org.eclipse.jetty.server.Handler;

/** Adds the console to a node's HTTP listener. */
public final class ConsoleExtension implements HttpExtension {
    @Override
    public Handler createHandler(NodeAccess node) {
        return new ConsoleHandler(OriginGuard.of(node.config()));
    }
}
