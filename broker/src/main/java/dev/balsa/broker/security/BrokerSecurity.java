package dev.balsa.broker.security;

import dev.balsa.broker.config.AuthenticationMethod;
import dev.balsa.broker.config.ListenerConfig;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Owns the TLS contexts and authenticators of a node's listeners, and their threads. An open node has none. */
public final class BrokerSecurity implements AutoCloseable {
    /** How long before its expiry a certificate is reported. */
    public static final Duration EXPIRY_WARNING = Duration.ofDays(7);

    /**
     * @param timers creates a single-threaded scheduler with the given name
     * @param workers creates a single-threaded executor with the given name and a bounded queue
     */
    public record Dependencies(
            LongSupplier nanos,
            InstantSource wallClock,
            Function<String, ScheduledExecutorService> timers,
            Function<String, ExecutorService> workers) {}

    private final Map<String, ListenerSecurity> listeners = new LinkedHashMap<>();
    private final List<TlsFiles<?>> files = new ArrayList<>();
    private final Map<String, ListenerClients> clients = new LinkedHashMap<>();
    private final List<ExecutorService> threads = new ArrayList<>();
    private final @Nullable PeerTls peerTls;
    private final WrongPortLog wrongPorts;
    private final AtomicReference<@Nullable CompletableFuture<Void>> queuedReload = new AtomicReference<>();
    private volatile Executor reloader = Runnable::run;

    private BrokerSecurity(@Nullable PeerTls peerTls, WrongPortLog wrongPorts) {
        this.peerTls = peerTls;
        this.wrongPorts = wrongPorts;
        if (peerTls != null) {
            files.add(peerTls.files());
        }
    }

    /** Plaintext between brokers, and no client listeners. */
    public static BrokerSecurity none() {
        return new BrokerSecurity(null, WrongPortLog.silent());
    }

    /** @throws IOException if the PEM files are unusable */
    public static BrokerSecurity start(
            SecuritySettings settings, UserDirectory users, WrongPortLog wrongPorts, Dependencies dependencies)
            throws IOException {
        InstantSource clock = dependencies.wallClock();
        Map<String, ListenerTls> tls = new LinkedHashMap<>();
        for (var listener : settings.listeners().entrySet()) {
            if (listener.getValue().tls() != null) {
                tls.put(listener.getKey(), new ListenerTls(listener.getKey(), listener.getValue(), clock));
            }
        }
        SecuritySettings.PeerFiles peer = settings.peerTls();
        var security = new BrokerSecurity(peer == null ? null : new PeerTls(peer, clock), wrongPorts);
        tls.values().forEach(listener -> security.files.add(listener.files()));
        Authenticator.Workers workers = security.startThreads(settings, dependencies);
        // Shared, so that more listeners do not allow more guesses.
        var throttle = new LoginThrottle(dependencies.nanos());
        settings.listeners().forEach((name, listener) -> {
            var authenticator = new Authenticator(listener, tls.get(name), users, throttle, workers, clock);
            var clients = new ListenerClients(dependencies.nanos());
            security.clients.put(name.toUpperCase(Locale.ROOT), clients);
            security.listeners.put(name, new ListenerSecurity(name, tls.get(name), authenticator, wrongPorts, clients));
        });
        if (tls.containsKey(ListenerConfig.HTTP)) {
            security.clients.putIfAbsent("HTTPS", new ListenerClients(dependencies.nanos()));
        }
        return security;
    }

    private Authenticator.Workers startThreads(SecuritySettings settings, Dependencies dependencies) {
        if (!files.isEmpty()) {
            ScheduledExecutorService timer = dependencies.timers().apply("balsa-tls");
            threads.add(timer);
            reloader = timer;
            int intervalMs = settings.reloadIntervalMs();
            var _ = timer.scheduleWithFixedDelay(
                    () -> files.forEach(TlsFiles::reload), intervalMs, intervalMs, TimeUnit.MILLISECONDS);
        }
        if (settings.listeners().values().stream()
                .flatMap(listener -> listener.methods().stream())
                .noneMatch(AuthenticationMethod::usesSasl)) {
            return new Authenticator.Workers(Runnable::run, Runnable::run);
        }
        ExecutorService passwords = dependencies.workers().apply("balsa-passwords-");
        ExecutorService tokens = dependencies.workers().apply("balsa-tokens-");
        threads.addAll(List.of(passwords, tokens));
        return new Authenticator.Workers(passwords, tokens);
    }

    /** Returns null if brokers connect to each other in plaintext. */
    public @Nullable PeerTls peerTls() {
        return peerTls;
    }

    /** @param name of one of this node's client listeners, or {@code http} if it has that listener */
    public ListenerSecurity listener(String name) {
        return Objects.requireNonNull(listeners.get(name), name);
    }

    /** The time until the first of this node's certificates expires; negative afterwards, and empty without TLS. */
    public OptionalLong remainingValidityMs() {
        return files.stream()
                .mapToLong(listener -> listener.remainingValidity().toMillis())
                .min();
    }

    /** The clients of each listener, by its name in upper case. */
    public Map<String, ListenerClients> clients() {
        return Collections.unmodifiableMap(clients);
    }

    /** The HTTP listener can serve both kinds of clients, and operators need to tell them apart. */
    public ListenerClients httpClients(boolean usesTls) {
        return Objects.requireNonNull(clients.get(usesTls ? "HTTPS" : "HTTP"));
    }

    /** Describes the listeners that use TLS, including the peer listener. */
    public List<TlsStatus> tlsStatus() {
        return files.stream().map(TlsFiles::status).toList();
    }

    /** Reloads the TLS files ahead of their schedule. Never blocks, and queues at most one task. */
    public CompletableFuture<Void> reloadSoon() {
        CompletableFuture<Void> done = new CompletableFuture<>();
        CompletableFuture<Void> queued = queuedReload.compareAndExchange(null, done);
        if (queued != null) {
            return queued;
        }
        reloader.execute(() -> {
            queuedReload.set(null);
            files.forEach(TlsFiles::reload);
            done.complete(null);
        });
        return done;
    }

    public WrongPortLog wrongPorts() {
        return wrongPorts;
    }

    @Override
    public void close() {
        threads.forEach(ExecutorService::shutdown);
    }
}
