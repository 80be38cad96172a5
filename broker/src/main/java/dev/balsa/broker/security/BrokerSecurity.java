package dev.balsa.broker.security;

import dev.balsa.broker.config.AuthenticationMethod;
import java.io.IOException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Owns the TLS contexts and the authenticator of a node, and their threads. Without TLS it has no threads. */
public final class BrokerSecurity implements AutoCloseable {
    /**
     * @param timers creates a single-threaded scheduler with the given name
     * @param workers creates a single-threaded executor with the given name and a bounded queue
     */
    public record Dependencies(
            LongSupplier nanos,
            InstantSource wallClock,
            Function<String, ScheduledExecutorService> timers,
            Function<String, ExecutorService> workers) {}

    private final @Nullable BrokerTls tls;
    private final Authenticator authenticator;
    private final WrongPortLog wrongPorts;
    private final List<ExecutorService> threads;

    private BrokerSecurity(
            @Nullable BrokerTls tls,
            Authenticator authenticator,
            WrongPortLog wrongPorts,
            List<ExecutorService> threads) {
        this.tls = tls;
        this.authenticator = authenticator;
        this.wrongPorts = wrongPorts;
        this.threads = threads;
    }

    /** Plaintext, and every client is anonymous. */
    public static BrokerSecurity none() {
        return plaintext(WrongPortLog.silent());
    }

    private static BrokerSecurity plaintext(WrongPortLog wrongPorts) {
        Authenticator anonymous = new Authenticator(
                new SecuritySettings(null, Set.of(AuthenticationMethod.ANONYMOUS), null),
                null,
                UserDirectory.EMPTY,
                new LoginThrottle(() -> 0),
                new Authenticator.Workers(Runnable::run, Runnable::run),
                InstantSource.fixed(Instant.EPOCH));
        return new BrokerSecurity(null, anonymous, wrongPorts, List.of());
    }

    /** @throws IOException if the PEM files are unusable */
    public static BrokerSecurity start(
            SecuritySettings settings, UserDirectory users, WrongPortLog wrongPorts, Dependencies dependencies)
            throws IOException {
        SecuritySettings.Tls files = settings.tls();
        if (files == null) {
            return plaintext(wrongPorts);
        }
        BrokerTls tls = new BrokerTls(files, settings.methods(), dependencies.wallClock());
        ScheduledExecutorService timer = dependencies.timers().apply("balsa-tls");
        ExecutorService passwords = dependencies.workers().apply("balsa-passwords-");
        ExecutorService tokens = dependencies.workers().apply("balsa-tokens-");
        Authenticator authenticator = new Authenticator(
                settings,
                tls,
                users,
                new LoginThrottle(dependencies.nanos()),
                new Authenticator.Workers(passwords, tokens),
                dependencies.wallClock());
        int intervalMs = files.reloadIntervalMs();
        var _ = timer.scheduleWithFixedDelay(tls::reload, intervalMs, intervalMs, TimeUnit.MILLISECONDS);
        return new BrokerSecurity(tls, authenticator, wrongPorts, List.of(timer, passwords, tokens));
    }

    /** Returns null if the listeners use plaintext. */
    public @Nullable BrokerTls tls() {
        return tls;
    }

    public Authenticator authenticator() {
        return authenticator;
    }

    public WrongPortLog wrongPorts() {
        return wrongPorts;
    }

    @Override
    public void close() {
        threads.forEach(ExecutorService::shutdown);
    }
}
