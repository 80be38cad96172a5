package dev.balsa.broker.server;

import java.util.ArrayDeque;
import java.util.Deque;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Closes resources in reverse order of registration. Continues after a failure, since the remaining resources may hold
 * unwritten data. Not thread-safe.
 */
final class ResourceStack implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ResourceStack.class);

    private record Resource(String name, AutoCloseable closing) {}

    private final Deque<Resource> resources = new ArrayDeque<>();

    /** @param name identifies the resource in log messages */
    <T extends AutoCloseable> T add(String name, T resource) {
        resources.push(new Resource(name, resource));
        return resource;
    }

    /** Registers a cleanup action. */
    void onClose(String name, AutoCloseable closing) {
        resources.push(new Resource(name, closing));
    }

    @Override
    public void close() {
        while (!resources.isEmpty()) {
            Resource resource = resources.pop();
            try {
                resource.closing().close();
            } catch (Exception e) {
                LOG.error("Failed to close {}", resource.name(), e);
            }
        }
    }
}
