package dev.balsa.broker.server;

import dev.balsa.broker.config.AuthenticationMethod;
import dev.balsa.broker.config.ListenerConfig;
import dev.balsa.broker.config.ListenerKeys;
import dev.balsa.broker.config.ListenerProtocol;
import dev.balsa.broker.config.PeerTlsMode;
import dev.balsa.broker.config.TlsKeys;
import dev.balsa.broker.security.ListenerSecuritySettings;
import dev.balsa.broker.security.SecuritySettings;
import dev.balsa.common.net.Endpoint;
import java.util.ArrayList;
import java.util.List;

/** Lists what a node's configuration leaves unprotected, for the log at startup. */
final class SecurityWarnings {
    private final BrokerSettings settings;
    private final List<String> warnings = new ArrayList<>();

    private SecurityWarnings(BrokerSettings settings) {
        this.settings = settings;
    }

    static List<String> of(BrokerSettings settings) {
        var found = new SecurityWarnings(settings);
        for (ListenerConfig listener : settings.listeners()) {
            found.checkListener(listener.name(), listener.address(), listener.protocol() == ListenerProtocol.KAFKA);
        }
        settings.httpListener().ifPresent(http -> found.checkListener(ListenerConfig.HTTP, http, false));
        found.warnings.addAll(SharedNames.warnings(settings.config(), settings.security()));
        settings.security().loginFaults().forEach(fault -> found.warnings.add("NO LOGIN: " + fault.message()));
        found.checkNode();
        return found.warnings;
    }

    private void checkListener(String name, Endpoint address, boolean speaksKafka) {
        ListenerSecuritySettings security = settings.security().listener(name);
        if (security.tls() != null
                && !security.requiresCertificate()
                && settings.config().forListener(name).get(TlsKeys.CLIENT_AUTH).equals("required")) {
            warnings.add("As in Kafka, ssl.client.auth does not apply to the SASL_SSL listener " + name + "; set "
                    + ListenerKeys.prefixed(name, TlsKeys.CLIENT_AUTH) + " to required or none");
        }
        if (security.exposesSecrets(speaksKafka) && !name.equals(ListenerConfig.HTTP)) {
            warnings.add("NO TLS: the listener " + name + " is SASL_PLAINTEXT, so a password or token sent to "
                    + address
                    + " can be read on the network; make it SASL_SSL"
                    + (speaksKafka
                            ? ", or set " + ListenerKeys.prefixed(name, TlsKeys.SASL_MECHANISMS) + "=SCRAM-SHA-512"
                            : ""));
        } else if (security.exposesSecrets(speaksKafka) && !address.isLoopback()) {
            warnings.add("NO TLS: passwords and records sent to " + address
                    + " can be read on the network; remove http.ssl.enable, or use a proxy that adds TLS");
        }
        if (security.tls() != null && security.isOpen()) {
            warnings.add(
                    "NO TLS: " + address + " also serves plaintext, as User:ANONYMOUS; remove http.plaintext.enable");
        }
        if (!security.allowsAnonymous() || address.isLoopback()) {
            return;
        }
        if (security.tls() != null) {
            warnings.add("NO AUTHENTICATION: " + address
                    + " serves clients without credentials; remove anonymous from authentication.methods");
        } else if (settings.authorization().isEnabled()) {
            warnings.add("NO AUTHENTICATION: every client of " + address + " is User:ANONYMOUS; use it in a trusted"
                    + " network only");
        } else {
            open(address);
        }
    }

    private void checkNode() {
        boolean hasAcls = settings.authorization().isEnabled();
        if (settings.security().peerTls() == null && hasAcls) {
            warnings.add("NO TLS: anyone who can reach " + settings.peerListener()
                    + " can bypass the ACLs; set peer.ssl.certificate.location and peer.ssl.ca.location");
        } else if (settings.security().peerTls() == null
                && !settings.peerListener().isLoopback()) {
            open(settings.peerListener());
        }
        SecuritySettings.PeerFiles peers = settings.security().peerTls();
        if (peers != null && peers.mode() != PeerTlsMode.REQUIRE) {
            warnings.add("NO TLS: anyone who can reach " + settings.peerListener()
                    + " can act as a broker, and so as any principal, until peer.ssl.mode is require");
        }
        if (!hasAcls
                && !settings.security().listeners().values().stream()
                        .allMatch(ListenerSecuritySettings::allowsAnonymous)) {
            warnings.add("NO AUTHORIZATION: every client that logs in can read, write and delete everything; set"
                    + " authorization.enable=true, without authorization.log.only");
        }
        if (settings.security().bootstrap().isPresent()
                && settings.security().listeners().values().stream()
                        .noneMatch(listener -> listener.methods().contains(AuthenticationMethod.PASSWORD))) {
            warnings.add("NO LOGIN: bootstrap.admin.password.file is set, but no listener of this node accepts a"
                    + " password; add password to authentication.methods");
        }
        if (settings.isFaultInjectionEnabled()) {
            warnings.add("FAULT INJECTION IS ON: anyone who can reach "
                    + settings.listeners(ListenerProtocol.GRPC).getFirst().address()
                    + " can break this broker; remove fault.injection.enable in production");
        }
    }

    private void open(Endpoint address) {
        warnings.add("NO SECURITY: anyone who can reach " + address
                + " can read, write and delete everything; use it in a trusted network only");
    }
}
