package dev.balsa.broker.security;

import org.jspecify.annotations.Nullable;

/**
 * Secures the connections of one client listener.
 *
 * @param name of the listener
 * @param tls null for plaintext
 */
public record ListenerSecurity(
        String name,
        @Nullable ListenerTls tls,
        Authenticator authenticator,
        WrongPortLog wrongPorts,
        ListenerClients clients) {}
