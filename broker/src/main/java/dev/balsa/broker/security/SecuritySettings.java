package dev.balsa.broker.security;

import dev.balsa.broker.config.BrokerConfig;
import dev.balsa.broker.config.BrokerKeys;
import dev.balsa.broker.config.ListenerConfig;
import dev.balsa.broker.config.PeerTlsMode;
import dev.balsa.broker.config.TlsKeys;
import dev.balsa.broker.security.access.Principal;
import dev.balsa.common.config.ConfigKey;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.text.ParseException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The options for TLS and authentication of all listeners, checked against each other.
 *
 * @param listeners by name, including {@link ListenerConfig#HTTP} if the node has that listener
 * @param peerTls null if brokers connect to each other in plaintext
 * @param administrators the super users and the bootstrap administrator, as principals
 */
public record SecuritySettings(
        Map<String, ListenerSecuritySettings> listeners,
        @Nullable PeerFiles peerTls,
        int reloadIntervalMs,
        Optional<BootstrapAdministrator> bootstrap,
        Set<String> administrators) {
    /** @param clientCas the CAs of all client listeners, whose certificates must not pass for a broker's */
    public record PeerFiles(
            Path certificate, Path key, Path ca, Set<String> names, List<Path> clientCas, PeerTlsMode mode) {
        List<Path> files() {
            return Stream.concat(Stream.of(certificate, key, ca), clientCas.stream())
                    .toList();
        }
    }

    /** @param problems receives the conflicts; the result is valid only if there are none */
    public static SecuritySettings of(BrokerConfig config, List<ListenerConfig> clients, List<String> problems) {
        Map<String, ListenerSecuritySettings> listeners = new LinkedHashMap<>();
        clients.forEach(listener -> listeners.put(listener.name(), ListenerSecuritySettings.of(listener, problems)));
        if (config.get(BrokerKeys.HTTP_LISTENER).isPresent()) {
            listeners.put(ListenerConfig.HTTP, ListenerSecuritySettings.ofHttp(config, problems));
        }
        List<Path> clientCas = listeners.keySet().stream()
                .flatMap(name -> config.forListener(name).get(TlsKeys.CLIENT_CA).stream())
                .distinct()
                .toList();
        CertificateNames.of(listeners.values()).checkSuperUsers(config.get(BrokerKeys.SUPER_USERS), problems);
        Optional<BootstrapAdministrator> bootstrap = BootstrapAdministrator.of(config);
        Set<String> administrators = new TreeSet<>(config.get(BrokerKeys.SUPER_USERS));
        bootstrap.ifPresent(administrator -> administrators.add(Principal.USER_PREFIX + administrator.name()));
        return new SecuritySettings(
                Collections.unmodifiableMap(listeners),
                peerTls(config, clientCas, problems),
                config.get(TlsKeys.RELOAD_INTERVAL_MS),
                bootstrap,
                Set.copyOf(administrators));
    }

    public CertificateNames certificateNames() {
        return CertificateNames.of(listeners.values());
    }

    /**
     * The result of {@link #checkSources}.
     *
     * @param isComplete false if a file or URL could not be read; a warning then names it
     */
    public record SourceCheck(List<String> warnings, boolean isComplete) {}

    /**
     * Loads all that a login needs, as a running broker does. Blocks for some seconds if an identity provider does not
     * respond.
     *
     * @throws IOException if a file or URL has content that the broker cannot use
     */
    public SourceCheck checkSources(InstantSource clock) throws IOException {
        Set<Path> unreadable = new TreeSet<>();
        List<LoginFault> faults = new ArrayList<>();
        for (var entry : listeners.entrySet()) {
            String name = entry.getKey();
            ListenerSecuritySettings listener = entry.getValue();
            ListenerSecuritySettings.Tls tls = listener.tls();
            if (tls != null && areReadable(tls.files(), unreadable)) {
                TlsStatus status =
                        new ListenerTls(name, listener, clock).files().status();
                listener.checkAuthorities(name, status.inUse().trusted()).ifPresent(faults::add);
            }
        }
        if (peerTls != null && areReadable(peerTls.files(), unreadable)) {
            var _ = new PeerTls(peerTls, clock);
        }
        if (bootstrap.isPresent() && areReadable(List.of(bootstrap.get().passwordFile()), unreadable)) {
            bootstrap.get().check();
        }
        boolean isComplete = unreadable.isEmpty();
        for (List<String> names : listenersByKeys().values()) {
            isComplete &= checkKeys(names, faults);
        }
        List<String> warnings = Stream.concat(
                        unreadable.stream()
                                .map(file -> file + " cannot be read, so the options that use it were not checked; run"
                                        + " this command on the broker's machine, as its user"),
                        faults.stream().map(LoginFault::message))
                .toList();
        return new SourceCheck(warnings, isComplete);
    }

    /** Returns whether the keys could be read. */
    private boolean checkKeys(List<String> names, List<LoginFault> faults) throws IOException {
        String listed = String.join(", ", names);
        try {
            if (TokenKeys.read(jwt(names.getFirst()).keys()).isEmpty()) {
                faults.add(LoginFault.ofKeys(listed, TokenKeys.NO_USABLE_KEY, false));
            }
            return true;
        } catch (IOException e) {
            faults.add(LoginFault.ofKeys(listed, String.valueOf(e.getMessage()), false));
            return false;
        } catch (ParseException e) {
            throw new IOException(
                    LoginFault.ofKeys(listed, String.valueOf(e.getMessage()), false)
                            .message(),
                    e);
        }
    }

    /** The listeners that accept tokens, by the URL of their keys. */
    Map<String, List<String>> listenersByKeys() {
        return listeners.keySet().stream()
                .filter(name -> listener(name).jwt() != null)
                .collect(Collectors.groupingBy(
                        name -> jwt(name).keys().toString(), LinkedHashMap::new, Collectors.toList()));
    }

    ListenerSecuritySettings.Jwt jwt(String listener) {
        return Objects.requireNonNull(listener(listener).jwt(), listener);
    }

    /** Returns the faults that follow from the options alone. */
    public List<LoginFault> loginFaults() {
        List<LoginFault> faults = new ArrayList<>();
        listeners.forEach((name, listener) -> listener.checkMethods(name).ifPresent(faults::add));
        return faults;
    }

    private static boolean areReadable(List<Path> files, Set<Path> unreadable) {
        files.stream().filter(file -> !Files.isReadable(file)).forEach(unreadable::add);
        return Collections.disjoint(files, unreadable);
    }

    /** @param name of one of this node's listeners */
    public ListenerSecuritySettings listener(String name) {
        return Objects.requireNonNull(listeners.get(name), name);
    }

    private static @Nullable PeerFiles peerTls(BrokerConfig config, List<Path> clientCas, List<String> problems) {
        requireWith(config, TlsKeys.CERTIFICATE, List.of(TlsKeys.KEY, TlsKeys.PEER_CA), problems);
        requireWith(config, TlsKeys.PEER_CERTIFICATE, List.of(TlsKeys.PEER_KEY, TlsKeys.PEER_CA), problems);
        requireWith(config, TlsKeys.PEER_KEY, List.of(TlsKeys.PEER_CERTIFICATE), problems);
        Optional<Path> certificate = config.get(TlsKeys.PEER_CERTIFICATE).or(() -> config.get(TlsKeys.CERTIFICATE));
        if (certificate.isEmpty()) {
            if (config.isSet(TlsKeys.PEER_MODE)) {
                problems.add(
                        "peer.ssl.mode is set, but there is no certificate; set peer.ssl.certificate.location, or remove it");
            }
            requireWith(config, TlsKeys.PEER_CA, List.of(TlsKeys.PEER_CERTIFICATE), problems);
        }
        Optional<Path> key = config.get(TlsKeys.PEER_KEY).or(() -> config.get(TlsKeys.KEY));
        Optional<Path> ca = config.get(TlsKeys.PEER_CA);
        if (certificate.isEmpty() || key.isEmpty() || ca.isEmpty()) {
            return null;
        }
        return new PeerFiles(
                certificate.get(),
                key.get(),
                ca.get(),
                Set.copyOf(config.get(TlsKeys.PEER_NAMES)),
                clientCas,
                config.get(TlsKeys.PEER_MODE));
    }

    static void requireWith(
            BrokerConfig config,
            ConfigKey<Optional<Path>> key,
            List<ConfigKey<Optional<Path>>> needed,
            List<String> problems) {
        for (ConfigKey<Optional<Path>> other : needed) {
            if (config.get(key).isPresent() && config.get(other).isEmpty()) {
                problems.add(key.name() + " is set, but " + other.name() + " is not; set both");
            }
        }
    }
}
