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
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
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

    /** @param timers creates a single-threaded scheduler with the given name */
    public record Dependencies(
            LongSupplier nanos, InstantSource wallClock, Function<String, ScheduledExecutorService> timers) {}

    private final Map<String, ListenerSecurity> listeners = new LinkedHashMap<>();
    private final List<TlsFiles<?>> files = new ArrayList<>();
    private final Map<String, ListenerClients> clients = new LinkedHashMap<>();
    private final List<ExecutorService> threads = new ArrayList<>();
    private final @Nullable PeerTls peerTls;
    private final WrongPortLog wrongPorts;
    private final AtomicReference<@Nullable CompletableFuture<Void>> queuedReload = new AtomicReference<>();
    private volatile Executor reloader = Runnable::run;

    /** By the names of the listeners that use them. */
    private final Map<List<String>, TokenKeys> tokenKeys = new LinkedHashMap<>();

    private final SecuritySettings settings;
    private final Logins logins;
    private volatile @Nullable String bootstrapFailure;

    private BrokerSecurity(
            SecuritySettings settings,
            @Nullable PeerTls peerTls,
            UserDirectory users,
            WrongPortLog wrongPorts,
            Dependencies dependencies) {
        this.settings = settings;
        this.logins = new Logins(
                users,
                settings.administrators(),
                new Logins.Workers(
                        worker(AuthenticationMethod.PASSWORD, "balsa-passwords", dependencies),
                        worker(AuthenticationMethod.JWT, "balsa-tokens", dependencies)),
                dependencies.nanos(),
                dependencies.wallClock());
        this.peerTls = peerTls;
        this.wrongPorts = wrongPorts;
        if (peerTls != null) {
            files.add(peerTls.files());
        }
    }

    /** Plaintext between brokers, and no client listeners. */
    public static BrokerSecurity none() {
        return new BrokerSecurity(
                new SecuritySettings(Map.of(), null, 0, Optional.empty(), Set.of()),
                null,
                UserDirectory.EMPTY,
                WrongPortLog.silent(),
                new Dependencies(System::nanoTime, InstantSource.system(), name -> {
                    throw new IllegalStateException("an open node needs no thread " + name);
                }));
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
        var security = new BrokerSecurity(
                settings, peer == null ? null : new PeerTls(peer, clock), users, wrongPorts, dependencies);
        tls.values().forEach(listener -> security.files.add(listener.files()));
        security.followFiles(dependencies);
        Map<String, TokenVerifier> verifiers = security.followTokenKeys(dependencies);
        settings.listeners().forEach((name, listener) -> {
            var authenticator = new Authenticator(listener, tls.get(name), verifiers.get(name), security.logins);
            var clients = new ListenerClients(dependencies.nanos());
            security.clients.put(name.toUpperCase(Locale.ROOT), clients);
            security.listeners.put(name, new ListenerSecurity(name, tls.get(name), authenticator, wrongPorts, clients));
        });
        if (tls.containsKey(ListenerConfig.HTTP)) {
            security.clients.putIfAbsent("HTTPS", new ListenerClients(dependencies.nanos()));
        }
        return security;
    }

    private ScheduledExecutorService thread(String name, Dependencies dependencies) {
        ScheduledExecutorService thread = dependencies.timers().apply(name);
        threads.add(thread);
        return thread;
    }

    /** One thread for each method bounds the CPU that clients without a login can take. */
    private LoginQueue.Worker worker(AuthenticationMethod method, String name, Dependencies dependencies) {
        if (settings.listeners().values().stream()
                .noneMatch(listener -> listener.methods().contains(method))) {
            return (_, _) -> {
                throw new IllegalStateException("no listener accepts " + method);
            };
        }
        ScheduledExecutorService thread = thread(name, dependencies);
        return (task, delayMs) -> {
            var _ = thread.schedule(task, delayMs, TimeUnit.MILLISECONDS);
        };
    }

    private void followFiles(Dependencies dependencies) {
        if (!files.isEmpty() || settings.bootstrap().isPresent()) {
            ScheduledExecutorService timer = thread("balsa-tls", dependencies);
            reloader = timer;
            int intervalMs = settings.reloadIntervalMs();
            var _ = timer.scheduleWithFixedDelay(this::reload, intervalMs, intervalMs, TimeUnit.MILLISECONDS);
        }
    }

    private void reload() {
        files.forEach(TlsFiles::reload);
        try {
            if (settings.bootstrap().isPresent()) {
                settings.bootstrap().get().check();
            }
            bootstrapFailure = null;
        } catch (IOException e) {
            bootstrapFailure = e.getMessage();
        }
    }

    /** Returns the verifier of each listener that accepts tokens. Each URL has a thread, since it may hang. */
    private Map<String, TokenVerifier> followTokenKeys(Dependencies dependencies) {
        Map<String, TokenVerifier> verifiers = new LinkedHashMap<>();
        for (List<String> names : settings.listenersByKeys().values()) {
            var keys = new TokenKeys(settings.jwt(names.getFirst()).keys(), dependencies.nanos());
            tokenKeys.put(names, keys);
            var _ = thread("balsa-token-keys", dependencies)
                    .scheduleWithFixedDelay(keys::tick, 0, TokenKeys.TICK_MS, TimeUnit.MILLISECONDS);
            names.forEach(
                    name -> verifiers.put(name, new TokenVerifier(settings.jwt(name), keys, dependencies.wallClock())));
        }
        return verifiers;
    }

    public Logins logins() {
        return logins;
    }

    /** Returns what keeps clients from logging in, as of the latest reads of files and URLs. Never blocks. */
    public List<LoginFault> loginFaults() {
        List<LoginFault> faults = new ArrayList<>(settings.loginFaults());
        tokenKeys.forEach((names, keys) -> keys.problem()
                .ifPresent(cause -> faults.add(LoginFault.ofKeys(
                        String.join(", ", names), cause, !keys.current().isEmpty()))));
        for (TlsStatus status : tlsStatus()) {
            ListenerSecuritySettings listener = settings.listeners().get(status.listener());
            if (listener != null) {
                listener.checkAuthorities(status.listener(), status.inUse().trusted())
                        .ifPresent(faults::add);
            }
        }
        String failure = bootstrapFailure;
        if (failure != null) {
            faults.add(new LoginFault("BOOTSTRAP_PASSWORD_UNUSABLE", true, "a restart would fail: " + failure));
        }
        return faults;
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

    /** Reads the TLS files and the bootstrap password early. Never blocks, and queues at most one task. */
    public CompletableFuture<Void> reloadSoon() {
        CompletableFuture<Void> done = new CompletableFuture<>();
        CompletableFuture<Void> queued = queuedReload.compareAndExchange(null, done);
        if (queued != null) {
            return queued;
        }
        reloader.execute(() -> {
            queuedReload.set(null);
            reload();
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
        logins.close();
    }
}
