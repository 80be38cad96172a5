package dev.balsa.cli;

import dev.balsa.client.net.BrokerFailure;
import dev.balsa.common.net.ChannelSecurity;
import dev.balsa.common.net.Endpoint;
import dev.balsa.common.net.GrpcChannels;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthGrpc;
import java.net.InetSocketAddress;
import java.security.Security;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Waits until any bootstrap address responds. The clients retry for a minute, which suits an election but not a wrong
 * address. A broker responds to this probe even without a quorum.
 */
final class BootstrapProbe {
    private static final long RETRY_MS = 200;
    private static final long NOTICE_MS = 2_000;
    /** A lookup that takes longer has probably lost its query. Resolvers wait 5 s before they repeat one. */
    private static final long SLOW_LOOKUP_MS = 3_000;
    /** The first call loads the code of HTTP/2 and TLS, which takes up to this many times as long as loading gRPC. */
    private static final int FIRST_CALL_LOAD_FACTOR = 4;

    private static final String NO_RESPONSE = "no response";
    private static final String NO_DNS_RESPONSE = "no response from DNS";
    private static final Pattern SOCKET_ERROR =
            Pattern.compile("connection refused|connection timed out|no route to host|network is unreachable");

    private final List<Endpoint> endpoints;
    private final ChannelSecurity security;
    private final Predicate<String> resolver;
    private final Map<Endpoint, String> failures = new ConcurrentHashMap<>();
    private final CountDownLatch ended = new CountDownLatch(1);

    BootstrapProbe(List<Endpoint> endpoints, ChannelSecurity security) {
        this(endpoints, security, BootstrapProbe::resolves);
        // By default the JVM would fail every retry of the next 10 s with the first failure.
        Security.setProperty("networkaddress.cache.negative.ttl", "0");
    }

    /** @param resolver tells whether a host has an address; may block */
    BootstrapProbe(List<Endpoint> endpoints, ChannelSecurity security, Predicate<String> resolver) {
        this.endpoints = endpoints;
        this.resolver = resolver;
        // Without the password or token, so that a wrong one counts as a single failed login.
        this.security = new ChannelSecurity(security.tls(), null);
    }

    /**
     * @param dnsTimeoutMs replaces {@code timeoutMs} while DNS does not respond, which says nothing about the address
     * @throws CommandFailure with each address and its problem, if none responds in time
     */
    void await(long timeoutMs, long dnsTimeoutMs, Consumer<String> progress) {
        // Loading gRPC takes seconds on a busy machine, and must not count as waiting.
        long loadNanos = System.nanoTime();
        GrpcChannels.builder(endpoints.getFirst(), security).build().shutdownNow();
        long attemptMs =
                timeoutMs + FIRST_CALL_LOAD_FACTOR * TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - loadNanos);
        for (Endpoint endpoint : endpoints) {
            Thread.ofPlatform().name("probe-" + endpoint).daemon().start(() -> probe(endpoint, attemptMs));
        }
        try {
            long startNanos = System.nanoTime();
            boolean hasNotified = false;
            while (!hasEnded(RETRY_MS)) {
                long elapsedMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
                boolean haveAllFailed = failures.keySet().containsAll(endpoints);
                boolean isDnsSilent = failures.containsValue(NO_DNS_RESPONSE);
                if (elapsedMs >= (haveAllFailed ? timeoutMs : attemptMs)
                        && (!isDnsSilent || elapsedMs >= dnsTimeoutMs)) {
                    throw new CommandFailure(
                            ExitCode.UNAVAILABLE,
                            "no broker is reachable at " + describe(),
                            isDnsSilent
                                    ? "getent hosts NAME, to check the name and this machine's DNS"
                                    : "balsa up, another --bootstrap, or --connect-timeout 1m if the brokers are starting");
                }
                if (!hasNotified && elapsedMs >= NOTICE_MS && haveAllFailed) {
                    hasNotified = true;
                    progress.accept("waiting for " + describe());
                }
            }
        } finally {
            ended.countDown();
        }
    }

    private void probe(Endpoint endpoint, long timeoutMs) {
        do {
            String failure = attempt(endpoint, timeoutMs);
            if (failure == null) {
                ended.countDown();
            } else {
                failures.put(endpoint, failure);
            }
        } while (!hasEnded(RETRY_MS));
    }

    /** Returns null after any response. The command itself reports a rejection, such as a failed TLS handshake. */
    private @Nullable String attempt(Endpoint endpoint, long timeoutMs) {
        // gRPC would log a stack trace for every failed lookup.
        String lookupFailure = lookUp(endpoint);
        if (lookupFailure != null) {
            return lookupFailure;
        }
        ManagedChannel channel =
                GrpcChannels.builder(endpoint, security).disableRetry().build();
        try {
            var _ = HealthGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(timeoutMs, TimeUnit.MILLISECONDS)
                    .check(HealthCheckRequest.getDefaultInstance());
            return null;
        } catch (StatusRuntimeException e) {
            BrokerFailure failure = BrokerFailure.of(e);
            return failure.isTransport() && failure.isRetriable() ? cause(e.getStatus()) : null;
        } finally {
            channel.shutdownNow();
        }
    }

    /** Returns null if the host has an address. Only its duration tells a lookup's timeout from an unknown name. */
    private @Nullable String lookUp(Endpoint endpoint) {
        CompletableFuture<Boolean> lookup = CompletableFuture.supplyAsync(
                () -> resolver.test(endpoint.host()),
                Thread.ofPlatform().name("lookup-" + endpoint).daemon()::start);
        boolean isSlow = lookup.thenApply(_ -> false)
                .completeOnTimeout(true, SLOW_LOOKUP_MS, TimeUnit.MILLISECONDS)
                .join();
        if (isSlow) {
            failures.put(endpoint, NO_DNS_RESPONSE);
        }
        if (lookup.join()) {
            return null;
        }
        return isSlow ? NO_DNS_RESPONSE : "unknown host";
    }

    /** With a proxy, the name need not resolve here. */
    private static boolean resolves(String host) {
        return System.getProperty("https.proxyHost") != null || !new InetSocketAddress(host, 0).isUnresolved();
    }

    private static String cause(Status status) {
        if (status.getCode() == Status.Code.DEADLINE_EXCEEDED) {
            return NO_RESPONSE;
        }
        Matcher known = SOCKET_ERROR.matcher(String.valueOf(status.getCause()).toLowerCase(Locale.ROOT));
        return known.find()
                ? known.group()
                : "connection failed; check that it is the gRPC port, and whether it needs TLS";
    }

    private String describe() {
        return endpoints.stream()
                .map(endpoint -> endpoint + " (" + failures.getOrDefault(endpoint, NO_RESPONSE) + ")")
                .collect(Collectors.joining(", "));
    }

    private boolean hasEnded(long waitMs) {
        try {
            return ended.await(waitMs, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new CommandFailure(ExitCode.INTERRUPTED, "interrupted while connecting", "the same command again");
        }
    }
}
