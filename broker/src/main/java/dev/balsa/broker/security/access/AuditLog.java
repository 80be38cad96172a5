package dev.balsa.broker.security.access;

import dev.balsa.raft.runtime.MonotonicClock;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import org.slf4j.LoggerFactory;

/**
 * Writes security events as one JSON object each. It is never given a secret. Failures are limited to 100 per second,
 * so that a client cannot flood the log; changes are never dropped. Thread-safe.
 */
public final class AuditLog {
    /** The name of the logger that receives the events. */
    public static final String LOGGER = "balsa.audit";

    private static final int MAX_FAILURES_PER_WINDOW = 100;
    private static final long WINDOW_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final int MAX_VALUE_CHARS = 1_024;
    private static final long REPEAT_NANOS = TimeUnit.MINUTES.toNanos(1);
    private static final int MAX_REMEMBERED = 2_048;

    /** The sender of a request. */
    public record Client(String principal, String host, String listener) {}

    private final Consumer<String> out;
    private final MonotonicClock clock;
    private final LongAdder denials = new LongAdder();

    /** When each recent would-deny event was written, oldest first. The key is a digest, since names can be long. */
    private final LinkedHashMap<UUID, Long> writtenNanos = new LinkedHashMap<>();

    private long windowStartNanos;
    private int failuresInWindow;
    private long suppressed;

    public AuditLog(Consumer<String> out, MonotonicClock clock) {
        this.out = out;
        this.clock = clock;
        this.windowStartNanos = clock.nanos();
    }

    /** Returns an audit log that writes to {@link #LOGGER}. */
    public static AuditLog toLogger(MonotonicClock clock) {
        return new AuditLog(LoggerFactory.getLogger(LOGGER)::info, clock);
    }

    /** @param userName as claimed by the client; empty if it named none */
    public void loginFailed(String userName, String host, String listener, String cause) {
        String principal = userName.isEmpty() ? "" : Principal.user(userName).name();
        failure(event("login-failed", new Client(principal, host, listener)).append(field("cause", cause)));
    }

    public void denied(Client client, AclOperation operation, Resource resource) {
        denials.increment();
        failure(denial("denied", client, operation, resource));
    }

    /** Records an operation that was served although no ACL allows it. The same one is written once a minute. */
    public void wouldDeny(Client client, AclOperation operation, Resource resource) {
        denials.increment();
        StringBuilder event = denial("would-deny", client, operation, resource);
        UUID key = UUID.nameUUIDFromBytes(event.toString().getBytes(StandardCharsets.US_ASCII));
        synchronized (this) {
            long now = clock.nanos();
            Long last = writtenNanos.get(key);
            if ((last != null && now - last < REPEAT_NANOS) || !admit(event)) {
                return;
            }
            writtenNanos.putLast(key, now);
            if (writtenNanos.size() > MAX_REMEMBERED) {
                writtenNanos.pollFirstEntry();
            }
        }
        out.accept(event.append('}').toString());
    }

    /** The number of operations that were or would have been denied, including those that were not written. */
    public long denials() {
        return denials.sum();
    }

    /** Records an administrative request that passed authorization. It may still fail. */
    public void allowed(Client client, String action, Resource resource) {
        out.accept(event("allowed", client) + field("action", action) + fields(resource) + "}");
    }

    /** Records a committed change of a user, ACL or quota. */
    public void changed(Client client, String action, SecurityEntry entry) {
        out.accept(event("changed", client) + field("action", action) + field("entry", entry.toString()) + "}");
    }

    private void failure(StringBuilder event) {
        if (admit(event)) {
            out.accept(event.append('}').toString());
        }
    }

    /** Applies the rate limit, and adds to an admitted event the number of those before it that were not. */
    private synchronized boolean admit(StringBuilder event) {
        long now = clock.nanos();
        if (now - windowStartNanos >= WINDOW_NANOS) {
            windowStartNanos = now;
            failuresInWindow = 0;
        }
        if (failuresInWindow == MAX_FAILURES_PER_WINDOW) {
            suppressed++;
            return false;
        }
        failuresInWindow++;
        if (suppressed > 0) {
            event.append(",\"suppressed\":").append(suppressed);
            suppressed = 0;
        }
        return true;
    }

    private static StringBuilder denial(String name, Client client, AclOperation operation, Resource resource) {
        return event(name, client).append(field("operation", operation.name())).append(fields(resource));
    }

    private static StringBuilder event(String name, Client client) {
        return new StringBuilder("{\"event\":\"" + name + '"')
                .append(field("principal", client.principal()))
                .append(field("host", client.host()))
                .append(field("listener", client.listener()));
    }

    private static String fields(Resource resource) {
        return field("resourceType", resource.type().name()) + field("resource", resource.name());
    }

    /** Escapes everything but printable ASCII, so that a client cannot forge a line. */
    private static String field(String name, String value) {
        StringBuilder json = new StringBuilder(",\"" + name + "\":\"");
        value.chars().limit(MAX_VALUE_CHARS).forEach(c -> {
            if (c < ' ' || c > '~' || c == '"' || c == '\\') {
                json.append("\\u").append(HexFormat.of().toHexDigits((char) c));
            } else {
                json.append((char) c);
            }
        });
        return json.append('"').toString();
    }
}
